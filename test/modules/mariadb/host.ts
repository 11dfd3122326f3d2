import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach } from '@jest/globals';
import { quote } from '../../../src/core/quote.ts';
import type { Inputs } from '../../../src/ssh/protocol/target.ts';
import { listNeeds, loadFunctions, runShell, type Ran } from '../shell.ts';

export const NO_UUID = '00000000-0000-0000-0000-000000000000';

const INPUTS = {
  HOST: 'maria-01',
  ADDRESS: '127.0.0.2',
  FIRST_NODE: 'maria-01',
  SERVERS: ['maria-01=127.0.0.2', 'maria-02=127.0.0.3', 'maria-03=127.0.0.4'],
  SERVER_ADDRESSES: ['127.0.0.2', '127.0.0.3', '127.0.0.4'],
  ALLOWLIST: ['127.0.0.2'],
  CLUSTER: 'keybuzz-galera',
  DATABASE: 'erpnext',
  GCACHE: '1G',
  NETWORK: '10.0.0.0/255.255.0.0',
};

export interface Options {
  mode?: 'check' | 'apply' | 'read';
  /** Shell that runs before the script's `main`. */
  shell?: string;
  /** Python that is added to the end of our files, by the file's name. */
  python?: Record<string, string>;
  /** The ports of other nodes that are open, such as `127.0.0.3:4567`. All other ports are closed. */
  open?: string[];
  inputs?: Inputs;
  secrets?: Record<string, string>;
}

/** Gives each test of the file a temporary host: a data directory, and fake programs that come first in the path. */
export function useHost() {
  let directory = '';
  const path = (name: string) => join(directory, name);

  /** Adds a fake program, which logs its arguments. */
  function fake(name: string, script = ''): void {
    writeFileSync(path(name), `#!/bin/bash\necho "${name} $*" >>${path('asked')}\n${script}\n`);
    chmodSync(path(name), 0o755);
  }

  /** Makes systemctl report this state for every unit. */
  function setUnit(state: string): void {
    const shown = `*--value*) echo ${state} ;; *ActiveState*) echo ActiveState=${state} ;;`;
    fake('systemctl', `case $* in *is-active*) exit ${state === 'active' ? 0 : 3} ;; ${shown} esac`);
  }

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-mariadb-'));
    mkdirSync(path('data'));
    fake('ss');
    fake('my_print_defaults', `echo --datadir=${path('data')}`);
    setUnit('inactive');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  function run(module: string, needs: string[], body: string, options: Options): Promise<Ran> {
    const { mode = 'apply', python = {}, open = [], inputs, secrets } = options;
    const patches = [
      ['system.py', `def read_port_state(a, p): return "open" if f"{a}:{p}" in ${JSON.stringify(open)} else "closed"`],
      ['system.py', 'def docker_runs(): return False'],
      ['volumes.py', `DISK_HISTORY = "${path('disk')}"`],
      ['galera.py', `POSITION_FILE = "${path('position')}"\ndef is_copying(): return False`],
      ['node.py', `DATA, CONFIG = "${path('data')}", "${path('keybuzz.cnf')}"`],
      ...Object.entries(python),
    ].map(([file, text]) => `PYTHON_FILES[${file}]+=${quote(`\n${text}\n`)}`);
    return runShell([...patches, body].join('\n'), {
      mode,
      needs,
      module,
      path: `${directory}:${process.env.PATH ?? ''}`,
      inputs: { ...INPUTS, ...inputs },
      secrets: { APP_PASSWORD: 'password', ...secrets },
    });
  }

  return {
    path,
    fake,
    setUnit,
    /** Returns the logged calls of fake programs that match. */
    listCalls: (pattern: RegExp): string[] => {
      const lines = existsSync(path('asked')) ? readFileSync(path('asked'), 'utf8').split('\n') : [];
      return lines.filter((line) => pattern.test(line));
    },
    writeState: (uuid: string, seqno: number, safe = 0): void => {
      const text = `version: 2.1\nuuid:    ${uuid}\nseqno:   ${seqno}\nsafe_to_bootstrap: ${safe}\n`;
      writeFileSync(path('data/grastate.dat'), text);
    },
    /** Runs a script such as `mariadb/join-server.sh`, without its packages, its files and its preflight checks. */
    runScript: (script: string, options: Options = {}): Promise<Ran> => {
      const own = loadFunctions(script).replace(/^main\(\) \{$/m, 'script_main() {');
      const stubs = `
        MARIADB_HOME=${directory} MARIADB_DATA=${path('data')} MARIADB_FILE=${path('keybuzz.cnf')} PENDING=${path('pending')}
        server_preflight() { :; }; mariadb_packages() { :; }; mariadb_files() { :; }; is_our_mariadb() { true; }`;
      const [module = ''] = script.split('/');
      return run(module, listNeeds(script), `${own}\n${stubs}\n${options.shell ?? ''}\nscript_main`, options);
    },
    /** Evaluates a Python expression with the names of one of the module's files, and returns the printed value. */
    evaluate: async (file: string, expression: string, options: Options = {}): Promise<string> => {
      const python = { ...options.python, [file]: `def show(): print(${expression})` };
      const body = `run_python ${file.replace('.py', '.show')}`;
      return (await run('mariadb', ['lib.sh', 'mariadb.sh', file], body, { ...options, python })).output.trim();
    },
  };
}
