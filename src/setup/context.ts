import type { Environment } from '../config/environment.ts';
import type { Inventory } from '../inventory/index.ts';
import type { Options } from './options.ts';
import type { Prompts } from './prompts.ts';

/** What the steps of one `setup` share. */
export interface Setup {
  options: Options;
  /** The variables that it was started with. */
  environment: Environment;
  /** Who runs it. */
  login: string;
  /** Undefined: nobody is there to answer. */
  prompts: Prompts | undefined;
  print: (text: string) => void;
  /** Every change goes through this: a dry run only lists it. `title` is a command, such as "Create the user keybuzz". */
  change: (title: string, apply: () => unknown) => Promise<void>;
  /** What earlier steps have found out. */
  found: {
    inventory?: Inventory;
    /** Tested, but not saved yet. Empty: skipped. */
    hetznerToken?: string;
    mayAddKey?: boolean;
  };
}
