import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import type { Block, Element, Json } from '../model.ts';

/** A JSON object, or undefined for anything else. */
export function asJson(value: unknown): Json | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Json) : undefined;
}

/** The objects in a list, without its other items. */
export function asList(value: unknown): Json[] {
  return Array.isArray(value) ? value.map(asJson).filter((each) => each !== undefined) : [];
}

/** The text of a field, or an empty one. */
export function asText(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

/** A copy without these keys. */
export function without<T extends object, K extends keyof T>(value: T, ...keys: K[]): Omit<T, K> {
  const copy = { ...value };
  for (const key of keys) Reflect.deleteProperty(copy, key);
  return copy;
}

const INTERACTIVE = new Set([
  'button',
  'workflow_button',
  'checkboxes',
  'radio_buttons',
  'overflow',
  'feedback_buttons',
  'icon_button',
  'static_select',
  'external_select',
  'users_select',
  'conversations_select',
  'channels_select',
  'multi_static_select',
  'multi_external_select',
  'multi_users_select',
  'multi_conversations_select',
  'multi_channels_select',
  'datepicker',
  'timepicker',
  'datetimepicker',
  'file_input',
  'rich_text_input',
  'plain_text_input',
  'email_text_input',
  'url_text_input',
  'number_input',
]);

/** Whether elements of this type are interactive. */
export function isInteractive(type: string): boolean {
  return INTERACTIVE.has(type);
}

/** Everything in a block that can be an element. */
function possibleElements(block: Json): Json[] {
  const places = [block.accessory, block.element, ...asList(block.elements), ...asList(block.actions)];
  return asList(places);
}

/** The interactive elements of a block. */
export function listElements(block: Json): Element[] {
  const own = possibleElements(block).filter((each) => isInteractive(asText(each.type)));
  return own as unknown as Element[];
}

/** All blocks, including those inside containers and carousels. */
export function flatBlocks<T extends Json>(blocks: readonly T[]): T[] {
  return blocks.flatMap((block) => {
    const inner = [...asList(block.child_blocks), ...(block.type === 'carousel' ? asList(block.elements) : [])];
    return [block, ...flatBlocks(inner as T[])];
  });
}

function newId(): string {
  return randomBytes(3).toString('base64url').slice(0, 5);
}

/** Copies blocks, and adds missing block_ids and action_ids as Slack does. */
export function withIds(blocks: unknown): Block[] {
  const copy = structuredClone(z.array(z.looseObject({ type: z.string() })).parse(blocks ?? []));
  for (const block of flatBlocks(copy)) {
    if (typeof block.block_id !== 'string' || block.block_id === '') block.block_id = newId();
    for (const element of listElements(block)) {
      if (typeof element.action_id !== 'string' || element.action_id === '') element.action_id = newId();
    }
  }
  return copy as Block[];
}

/** Finds an interactive element by its action_id and, if several blocks have one, its block_id. */
export function findElement(
  blocks: readonly Block[],
  actionId: string,
  blockId?: string,
): { block: Block; element: Element } | undefined {
  for (const block of flatBlocks(blocks)) {
    if (blockId !== undefined && block.block_id !== blockId) continue;
    const element = listElements(block).find((each) => each.action_id === actionId);
    if (element) return { block, element };
  }
  return undefined;
}

/** All action_ids in these blocks, for error messages. */
export function actionIds(blocks: readonly Block[]): string[] {
  return flatBlocks(blocks).flatMap((block) => listElements(block).map((element) => element.action_id));
}
