import { Fragment, memo, useState, type ReactNode } from 'react';
import { Message, type Block as LibraryBlock } from 'slack-blocks-to-jsx';
import type { Block } from '../../slack/model.ts';
import { Confirm, type ConfirmSpec } from './dialog.tsx';
import type { InteractiveElement } from './elements.ts';
import { Field, readInitialValue, type InputBlock } from './field.tsx';
import { useWorkspace } from './workspace.ts';

/** Called when somebody uses an element. `choice`: the value of the chosen option, for menus. */
export type OnAction = (touched: { action: string; block: string; choice?: string }) => void;

export interface BlocksProps {
  blocks: readonly Block[];
  onAction: OnAction;
  /** A form's values by action_id; only in modals. */
  values?: Readonly<Record<string, string>>;
  onValue?: (action: string, value: string) => void;
  /** A form's errors by block_id. */
  errors?: Readonly<Record<string, string>>;
}

function readConfirm({ confirm }: InteractiveElement): ConfirmSpec | undefined {
  if (confirm === undefined) return undefined;
  const { title, text, confirm: yes, deny } = confirm;
  return { title: title.text, text: text.text, yes: yes.text, no: deny.text, isDanger: confirm.style === 'danger' };
}

function ButtonElement({ element, onClick }: { element: InteractiveElement; onClick: () => void }) {
  const [isAsking, setAsking] = useState(false);
  const confirm = readConfirm(element);
  if (element.url !== undefined) {
    return (
      <a className={`button ${element.style ?? ''}`} data-action={element.action_id} href={element.url}>
        {element.text?.text}
      </a>
    );
  }
  return (
    <>
      <button
        type="button"
        className={`button ${element.style ?? ''}`}
        data-action={element.action_id}
        onClick={() => (confirm === undefined ? onClick() : setAsking(true))}
      >
        {element.text?.text}
      </button>
      {isAsking && confirm !== undefined && (
        <Confirm
          spec={confirm}
          onAnswer={(yes) => {
            setAsking(false);
            if (yes) onClick();
          }}
        />
      )}
    </>
  );
}

/** The menu behind the buttons. */
function Menu({ element, onChoice }: { element: InteractiveElement; onChoice: (value: string) => void }) {
  return (
    <details className="more">
      <summary className="button" aria-label="More actions" data-action={element.action_id}>
        ⋯
      </summary>
      {element.options?.map(({ text, value }) => (
        <button
          key={value}
          type="button"
          className="button"
          onClick={(event) => {
            event.currentTarget.closest('details')?.removeAttribute('open');
            onChoice(value);
          }}
        >
          {text.text}
        </button>
      ))}
    </details>
  );
}

function ElementOf({ element, block, onAction }: { element: InteractiveElement; block: Block; onAction: OnAction }) {
  const touched = { action: element.action_id, block: block.block_id };
  if (element.type === 'button') return <ButtonElement element={element} onClick={() => onAction(touched)} />;
  if (element.type === 'overflow') {
    return <Menu element={element} onChoice={(choice) => onAction({ ...touched, choice })} />;
  }
  return <span className="unknown">The demo can't show {element.type}.</span>;
}

function InputOf({ block, props }: { block: InputBlock; props: BlocksProps }) {
  const { values = {}, onValue = () => undefined, errors = {} } = props;
  const { action_id: action } = block.element;
  return (
    <Field
      block={block}
      value={values[action] ?? readInitialValue(block.element)}
      onValue={(value) => onValue(action, value)}
      error={errors[block.block_id]}
    />
  );
}

/** Unescapes what apps escape. The zero-width character after `<` keeps the library from parsing it as a link. */
const UNESCAPED: Readonly<Record<string, string>> = { '&lt;': '<\u2060', '&gt;': '>', '&amp;': '&' };

/**
 * Prepares blocks for the library. It renders `verbatim` text without any formatting, so drop that field; it never
 * creates links from plain text anyway. Unescape here, because the library does it before it parses the formatting. A
 * zero-width character in front of a line's indentation keeps the library from removing it. Some fonts have a white
 * circle of their own, so ask for the emoji. The library takes the minutes of 11:37:05 for one, so times get
 * characters that only look like colons. The same goes for asterisks in code, which it takes for bold.
 */
function readable<T>(blocks: T): T {
  const text = JSON.stringify(blocks, (key, value: unknown) => {
    if (key === 'verbatim') return undefined;
    if (key !== 'text' || typeof value !== 'string') return value;
    return value
      .replaceAll(':white_circle:', '⚪\uFE0F')
      .replace(/&(?:lt|gt|amp);/g, (escaped) => UNESCAPED[escaped] ?? escaped)
      .replace(/( \d\d):(\d\d):(?=\d\d)/g, '$1\u2236$2\u2236')
      .replace(/`[^`]+`/g, (code) => code.replaceAll('*', '\u2217'))
      .replace(/^ +/gm, (indent) => `\u2060${'\u00a0'.repeat(indent.length)}`);
  });
  return JSON.parse(text) as T;
}

/** The library parses each text whenever it renders, and every change in the workspace brings new copies of all messages. */
const CachedMessage = memo(Message, (before, after) => JSON.stringify(before) === JSON.stringify(after));

/** Blocks without interactive elements, rendered by the library. */
function StaticBlocks({ blocks }: { blocks: readonly Block[] }) {
  const { seen, theme } = useWorkspace();
  const users = seen.users.map(({ id, realName }) => ({ id, name: realName }));
  const channels = seen.channels.map(({ id, name }) => ({ id, name }));
  const drawn = blocks as unknown as LibraryBlock[];
  return <CachedMessage blocks={drawn} logo="" name="" withoutWrapper theme={theme} data={{ users, channels }} />;
}

/** Groups adjacent static blocks, so that they are rendered together. */
function groupBlocks(blocks: readonly Block[]): Block[][] {
  const runs: Block[][] = [];
  const isStatic = (block: Block | undefined) =>
    block !== undefined && !['actions', 'input'].includes(block.type) && block.accessory === undefined;
  for (const block of blocks) {
    const last = runs.at(-1);
    if (last !== undefined && isStatic(block) && isStatic(last[0])) last.push(block);
    else runs.push([block]);
  }
  return runs;
}

/** Renders Block Kit. Interactive elements are our own, because the library's don't react. */
export function Blocks(props: BlocksProps): ReactNode {
  const { blocks, onAction } = props;
  return groupBlocks(readable(blocks)).map((run, at) => {
    const [block] = run;
    if (block === undefined) return null;
    // No generated block IDs in keys: they change with each redraw, which would close an open confirmation dialog.
    const key = `${at} ${block.type === 'input' ? block.block_id : block.type}`;
    if (block.type === 'input') return <InputOf key={key} block={block as InputBlock} props={props} />;
    if (block.type === 'actions') {
      return (
        <div key={key} className="actions">
          {(block.elements as InteractiveElement[]).map((element) => (
            <ElementOf key={element.action_id} element={element} block={block} onAction={onAction} />
          ))}
        </div>
      );
    }
    if (block.accessory !== undefined) {
      const { accessory, ...text } = block;
      return (
        <div key={key} className="with-accessory">
          <div>
            <StaticBlocks blocks={[text]} />
          </div>
          <ElementOf element={accessory as InteractiveElement} block={block} onAction={onAction} />
        </div>
      );
    }
    return (
      <Fragment key={key}>
        <StaticBlocks blocks={run} />
      </Fragment>
    );
  });
}

/** A sentence of the page itself, in which backquotes mark what to type. */
export function Sentence({ text }: { text: string }): ReactNode {
  return text.split('`').map((part, at) => (at % 2 === 1 ? <code key={at}>{part}</code> : part));
}

/** Text in Slack's mrkdwn format. */
export function Text({ text }: { text: string }) {
  const block = { type: 'section', block_id: 'text', text: { type: 'mrkdwn', text } };
  return <StaticBlocks blocks={readable([block])} />;
}
