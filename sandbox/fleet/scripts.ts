import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { listSecrets } from '../../src/modules/contract/secrets.ts';
import { assembleScript, findModule } from '../../src/modules/index.ts';
import { buildAssignments, buildLoader } from '../../src/ssh/protocol/transport.ts';
import type { Call, ChangeLine } from './world.ts';

/** The name of the module's script that a host received: `redis/deploy-server.sh`; undefined if it is none of ours. */
export function scriptIn(text: string): string | undefined {
  return /^# KeyBuzz script (\S+)$/m.exec(text)?.[1];
}

/**
 * Replaces what would look at a host: a script's `main` sets its variables, then its preflight checks begin. There, the
 * file is printed instead, with names instead of secrets.
 */
const printInstead = (printer: string) => `
print_file() { text=$(${printer}); printf '%s\n' "$(redact "$text")" | mask_secrets; exit; }
run_python() { false; }
for name in $(compgen -A function -X '!*preflight*') require_plain; do eval "$name() { print_file; }"; done
main "$@" </dev/null
`;

const texts = new Map<string, string>();

/** The text of a file that a real host would get; empty without bash 4.4, as on macOS. */
function renderFile({ script, inputs }: Call, printer: string): string {
  const own = assembleScript(script).text;
  const created = findModule(script.replace(/\/.*/, ''))?.credentials.filter(({ bytes }) => bytes !== undefined) ?? [];
  const isCreated = (name: string) => created.some((spec) => spec.name === name);
  const secrets = listSecrets(own).map(({ name }) => [name, isCreated(name) ? `<${name}>` : ''] as const);
  const variables = buildAssignments({ ...inputs, ...Object.fromEntries(secrets), SECRET_NAMES: [] });
  const key = [script, printer, variables].join('\n');
  const known = texts.get(key);
  if (known !== undefined) return known;
  // Printing a file needs no Python, which the demo's machine may lack.
  const input = variables + own.replace(/^require_python$/m, '').replace(/main .*\n$/, printInstead(printer));
  const env = { PATH: process.env.PATH, KEYBUZZ_MODE: 'check' };
  const { status, stdout } = spawnSync('bash', ['--norc', '-c', buildLoader(input)], { input, env, encoding: 'utf8' });
  const text = status === 0 ? stdout : '';
  texts.set(key, text);
  return text;
}

/** A new file with its diff. `printer`: the script's function that prints it, after variables that it needs. */
export function newFile(call: Call, path: string, printer: string): ChangeLine {
  const text = renderFile(call, printer);
  const lines = text.split('\n').slice(0, -1);
  const head = [`--- ${path}`, `+++ ${path}`, `@@ -0,0 +1,${lines.length} @@`];
  const diff = text === '' ? [] : [...head, ...lines.map((line) => `+${line}`)];
  const hash = createHash('sha256').update(text).digest('hex');
  return ['file', path, [`sha256:${hash}`, ...diff.map((line) => `| ${line}`)].join('\n')];
}
