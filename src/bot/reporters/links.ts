import { findPosted, type MessageRefs } from '../../jobs/index.ts';

/** Returns the link to the root message of a run or alert. It is empty if there is no message or no workspace URL. */
export async function linkTo(refs: MessageRefs, workspaceUrl: string, id: string): Promise<string> {
  const { channel = '', ts = '' } = findPosted(await refs.load(id)) ?? {};
  const isPosted = /^https?:\/\/[^\s|<>]+\/$/.test(workspaceUrl) && /^[CGD][A-Z0-9]+$/.test(channel);
  return isPosted && /^\d+\.\d+$/.test(ts) ? `${workspaceUrl}archives/${channel}/p${ts.replace('.', '')}` : '';
}
