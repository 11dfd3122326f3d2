import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { hostname } from 'node:os';
import { RefusedError, usageError } from '../core/errors.ts';
import { runProgram } from '../process/program.ts';
import type { Setup } from './context.ts';
import { readText, saveFile } from './files.ts';
import { findPerson } from './people.ts';
import { findUser } from './users.ts';

const PUBLIC_KEY = /^(?:ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d+) [A-Za-z0-9+/]+={0,2}(?= |$)/;

/** The key without its comment. Throws CommandError, which doesn't quote the text: it may be a private key. */
async function readPublicKey(text: string): Promise<string> {
  const [key = ''] = PUBLIC_KEY.exec(text.trim()) ?? [];
  await runProgram('ssh-keygen', ['-l', '-f', '-'], { input: key }).catch(() => {
    throw usageError('That is not a public SSH key.', 'Paste the line of its .pub file: ssh-ed25519 AAAA…');
  });
  return key;
}

/** Runs a script on a login's own files. Root must not do that, because the login could make a file a link to any other. */
const runAs = (login: string, script: string, input = '') =>
  runProgram('runuser', ['-u', login, '--', 'sh', '-ec', script], { input });

async function readAuthorizedKeys(login: string): Promise<string[]> {
  return (await runAs(login, '[ ! -e ~/.ssh/authorized_keys ] || cat ~/.ssh/authorized_keys')).split('\n');
}

const formatKeyOptions = (login: string) => `restrict,command="${login === 'root' ? '' : 'sudo -n '}keybuzz mcp"`;

/** sudo applies the last rule that matches, hence the file's name. */
const getSudoersFile = (uid: number) => `/etc/sudoers.d/zz-keybuzz-assistant-${uid}`;

async function authoriseKey(setup: Setup, login: string, key: string): Promise<void> {
  const entry = `${formatKeyOptions(login)} ${key} assistant`;
  const lines = await readAuthorizedKeys(login);
  const known = lines.filter((line) => !line.startsWith('#') && line.includes(key.replace(/.* /, '')));
  if (known.some((line) => line !== entry)) {
    throw new RefusedError(`This key already logs in as ${login}, with other rights.`, {
      code: 'KEYBUZZ_KEY_IN_USE',
      fix: 'Create one for the assistant: ssh-keygen -t ed25519 -N "" -f ~/.ssh/keybuzz-assistant',
    });
  }
  if (known.length > 0) return;
  await setup.change(`Add the key to ~${login}/.ssh/authorized_keys`, () =>
    runAs(login, 'umask 077; mkdir -p ~/.ssh; cat >>~/.ssh/authorized_keys', `\n${entry}\n`),
  );
}

/** A client can't type a password. */
async function allowSudo(setup: Setup, login: string, uid: number): Promise<void> {
  const file = getSudoersFile(uid);
  const rule = `"${login}" ALL=(root) NOPASSWD: /usr/bin/keybuzz mcp\n`;
  if (readText(file) === rule) return;
  await runProgram('visudo', ['--check', '--file', '-'], { input: rule });
  await setup.change(`Write ${file}`, () => saveFile(file, rule, { mode: 0o440 }));
}

/**
 * Lets a public SSH key start `keybuzz mcp` as this login, and nothing else. Returns the settings for its MCP client.
 * Throws CommandError for an unknown login or an invalid key, and RefusedError for a key that has other rights.
 */
export async function addAssistant(setup: Setup, login: string, publicKey: string) {
  const key = await readPublicKey(publicKey);
  if (findPerson(login).slack === undefined) {
    throw usageError(`${login} is not a login in policy.yaml.`, `Run \`sudo keybuzz people add ${login}\` first.`);
  }
  const user = await findUser(login);
  if (user === undefined)
    throw usageError(`${login} has no login on this host.`, `Run \`sudo adduser ${login}\` first.`);
  await authoriseKey(setup, login, key);
  if (login !== 'root') await allowSudo(setup, login, user.uid);
  // With the person's settings or agent, ssh might log in with their own key.
  const options = ['-T', '-Fnone', '-oIdentitiesOnly=yes', '-oIdentityAgent=none', '-oBatchMode=yes'];
  const args = [...options, '-i', '~/.ssh/keybuzz-assistant', `${login}@${hostname()}`, 'keybuzz mcp'];
  return { mcpServers: { keybuzz: { command: 'ssh', args } } };
}

/** Undoes every `assistant add` for this login. Throws ExternalError if the login can't edit its authorized_keys. */
export async function removeAssistants(setup: Setup, login: string): Promise<void> {
  const user = await findUser(login);
  if (user === undefined) return;
  const sudoers = getSudoersFile(user.uid);
  if (existsSync(sudoers)) await setup.change(`Delete ${sudoers}`, () => rm(sudoers));
  const options = formatKeyOptions(login);
  if (!(await readAuthorizedKeys(login)).some((line) => line.startsWith(options))) return;
  await setup.change(`Remove the assistants' keys from ~${login}/.ssh/authorized_keys`, () =>
    runAs(login, `sed -i --follow-symlinks '/^${options}/d' ~/.ssh/authorized_keys`),
  );
}
