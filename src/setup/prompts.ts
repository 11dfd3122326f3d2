import { cancel, confirm, password, text } from '@clack/prompts';
import { EXIT } from '../terminal/exit-code.ts';

/** Questions in the terminal. An answer is empty if it was skipped with Enter. */
export interface Prompts {
  confirm(message: string): Promise<boolean>;
  /** `validate` returns what is wrong with an answer. */
  text(message: string, validate: (answer: string) => string | undefined): Promise<string>;
  secret(message: string): Promise<string>;
}

/** A prompt takes Ctrl-C as a key, and returns a symbol for it. */
function exitIfCancelled<T>(answer: T | symbol): T {
  if (typeof answer !== 'symbol') return answer;
  cancel('Stopped. Run `sudo keybuzz setup` to continue.');
  return process.exit(EXIT.detached);
}

const readText = (answer: string | symbol | undefined) => (exitIfCancelled(answer) ?? '').trim();

export const TERMINAL_PROMPTS: Prompts = {
  confirm: async (message) => exitIfCancelled<boolean>(await confirm({ message })),
  text: async (message, validate) => readText(await text({ message, validate: (one) => validate(readText(one)) })),
  secret: async (message) => readText(await password({ message })),
};
