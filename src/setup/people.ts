import { randomInt } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { LOGIN } from '../commands/grammar/parameters.ts';
import { listPolicyNames, openConfiguredPolicy } from '../commands/open.ts';
import { parsePolicy } from '../commands/policy/schema.ts';
import { loadTerminalConfig } from '../config/index.ts';
import { readSettings } from '../config/installation.ts';
import { ConfigError, RefusedError, usageError } from '../core/errors.ts';
import { listNames } from '../core/text.ts';
import { visibleText } from '../core/visible-text.ts';
import { awaitHello, type Hello } from '../jobs/hello.ts';
import type { Setup } from './context.ts';
import { createFile, PUBLIC, saveFile } from './files.ts';
import type { NewPerson } from './options.ts';
import { createPolicy, toPersonId, withoutAccounts, withoutPerson, withPerson, type NamedPerson } from './policy.ts';
import { findPath } from './settings.ts';
import { hasSlack, saveChannel } from './tokens.ts';
import { findUser } from './users.ts';

const HELLO_MINUTES = 10;

async function addName({ print }: Setup, person: NewPerson): Promise<NamedPerson> {
  const { login } = person;
  const user = await findUser(login);
  if (user === undefined) {
    print(`! To use the terminal, ${login} needs a login that may run only \`sudo keybuzz\`. See docs/approvals.md.`);
  }
  return { ...person, name: user === undefined || user.name === '' ? login : user.name };
}

/** The login of the colleague who approves; empty: the person does. */
async function askForApprover({ options, prompts }: Setup, login: string): Promise<string> {
  if (options.approvals !== undefined || prompts === undefined) return '';
  const answer = await prompts.text("Who approves your changes? Type a colleague's login (Enter: you do)", (typed) =>
    typed === '' || (LOGIN.test(typed) && !/^(\d+|y|n|yes|no|i|me|self|other)$/i.test(typed))
      ? undefined
      : 'Type a login such as anne, or only press Enter.',
  );
  return toPersonId(answer) === toPersonId(login) ? '' : answer;
}

/** Who a login is in policy.yaml, with their Slack IDs. For somebody new, `slack` is undefined and `id` may be taken. */
export function findPerson(login: string): { id: string; slack?: string[]; isTaken?: boolean } {
  const { people } = openConfiguredPolicy(loadTerminalConfig(readSettings())).current();
  const found = Object.entries(people).find(([, { logins }]) => logins.includes(login));
  if (found !== undefined) return { id: found[0], slack: found[1].slack };
  const id = toPersonId(login);
  return { id, isTaken: Object.hasOwn(people, id) };
}

/** True if policy.yaml has this login. False if it doesn't, or if the policy or the settings are invalid. */
export function isListed(login: string): boolean {
  try {
    return findPerson(login).slack !== undefined;
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}

/** Adds somebody to policy.yaml, or their first Slack ID. Throws ConfigError rather than make the file invalid. */
async function savePerson(setup: Setup, person: NewPerson): Promise<void> {
  const { login, slackId } = person;
  const { id, slack, isTaken } = findPerson(login);
  if (isTaken) {
    const fix = `If that is the same person, add ${login} to their logins there.`;
    throw new RefusedError(`policy.yaml already has ${id}, without that login.`, {
      code: 'KEYBUZZ_PERSON_EXISTS',
      fix,
    });
  }
  if (slack !== undefined && (slackId === undefined || slack.includes(slackId))) return;
  const { policyFile, inventory } = loadTerminalConfig(readSettings());
  if (slack !== undefined && slack.length > 0) {
    const fix = `To change it, edit ${policyFile}.`;
    throw new RefusedError(`${login} already has another Slack ID.`, { code: 'KEYBUZZ_PERSON_EXISTS', fix });
  }
  const named = slack === undefined ? await addName(setup, person) : { ...person, name: login };
  const text = withPerson(visibleText(readFileSync(policyFile)), id, named);
  parsePolicy(text, `The policy with ${login}`, listPolicyNames(inventory));
  await setup.change(`Add ${login} to ${policyFile}`, () => saveFile(policyFile, text, PUBLIC));
}

const findOperator = ({ options, login }: Setup): NewPerson => options.people[0] ?? { login };

/** Writes the first policy, or adds the people of `--person` to the one that exists. */
export async function repairPolicy(setup: Setup): Promise<void> {
  const { options } = setup;
  const file = findPath('KEYBUZZ_POLICY');
  if (existsSync(file)) {
    if (options.approvals !== undefined) setup.print(`Kept the approvals in ${file}.`);
    for (const person of options.people) await savePerson(setup, person);
    const { login } = setup;
    if (login !== 'root' && !options.isDryRun && findPerson(login).slack === undefined) {
      setup.print(`! You're not in policy.yaml. Run \`sudo keybuzz people add ${login}\`.`);
    }
    return;
  }
  const operator = findOperator(setup);
  const approver = await askForApprover(setup, operator.login);
  const people = [operator, ...options.people.slice(1), ...(approver === '' ? [] : [{ login: approver }])];
  const named = await Promise.all(people.map((person) => addName(setup, person)));
  const text = createPolicy(named, approver === '' && options.approvals !== 'other');
  if (setup.found.inventory !== undefined) parsePolicy(text, 'The new policy', listPolicyNames(setup.found.inventory));
  await createFile(setup, file, text, PUBLIC);
  if (approver !== '')
    setup.print(`To let ${approver} approve in Slack, later run: sudo keybuzz people add ${approver}`);
}

/** Shows a new code, and waits until somebody types it in Slack. Throws RefusedError when it expires. */
async function receiveHello({ print }: Setup, instruction: string): Promise<Hello> {
  const { redis: endpoint, redisPrefix: prefix } = loadTerminalConfig(readSettings());
  const code = `${randomInt(1000, 10_000)}-${randomInt(1000, 10_000)}`;
  const hello = await awaitHello({
    endpoint,
    prefix,
    code,
    onListening: () => print(`\n${instruction} /keybuzz hello ${code}\nWaiting for up to ${HELLO_MINUTES} min…`),
    signal: AbortSignal.timeout(HELLO_MINUTES * 60_000),
  });
  if (hello !== undefined) return hello;
  throw new RefusedError('The code has expired.', { code: 'KEYBUZZ_HELLO_EXPIRED', fix: 'Run this command again.' });
}

/** Learns the ops channel and the operator's Slack ID from their `hello`. */
export async function repairSlackIds(setup: Setup): Promise<void> {
  if (setup.prompts === undefined || setup.options.skipsSlack || !hasSlack()) return;
  const { login } = findOperator(setup);
  const lacksId = () => findPerson(login).slack?.length === 0;
  const lacksChannel = () => !readSettings().KEYBUZZ_OPS_CHANNEL;
  while (lacksId() || lacksChannel()) {
    const { userId, channel } = await receiveHello(setup, 'In your ops channel, type /invite @KeyBuzz, then');
    if (lacksId()) {
      await savePerson(setup, { login, slackId: userId });
      setup.print(`✓ Linked the Slack account of ${login}`);
    }
    if (!lacksChannel()) return;
    await saveChannel(setup, channel).catch((error: unknown) => {
      if (!(error instanceof ConfigError)) throw error;
      setup.print('✗ KeyBuzz is not in that channel.');
    });
  }
}

/** `people add`: returns the result as a sentence. With Slack, it waits for that person's `hello`. */
export async function addPerson(setup: Setup, person: NewPerson): Promise<string> {
  const { login } = person;
  const needsHello = person.slackId === undefined && hasSlack() && !findPerson(login).slack?.length;
  const slackId = needsHello ? (await receiveHello(setup, `Ask ${login} to type in Slack:`)).userId : person.slackId;
  await savePerson(setup, { login, slackId });
  return `${login} is in ${findPath('KEYBUZZ_POLICY')}, and may do what it allows everyone.`;
}

/**
 * `people remove`: takes a person out of policy.yaml. `name` is one of their logins, or else their key under `people`.
 * Returns that key and the logins that they had. Throws CommandError for an unknown name, and ConfigError for an
 * invalid policy.
 */
export async function removePerson(setup: Setup, name: string): Promise<{ id: string; logins: string[] }> {
  const config = loadTerminalConfig(readSettings());
  const { policyFile, inventory } = config;
  const people = Object.entries(openConfiguredPolicy(config).current().people);
  const found = people.find(([, { logins }]) => logins.includes(name)) ?? people.find(([id]) => id === name);
  if (found === undefined) {
    const fix = `Name one of its people: ${listNames(people.map(([id]) => id))}.`;
    throw usageError(`${name} is not in ${policyFile}.`, fix);
  }
  const [id, { logins }] = found;
  const before = visibleText(readFileSync(policyFile));
  async function save(text: string): Promise<void> {
    const left = parsePolicy(text, `The policy without ${id}`, listPolicyNames(inventory)).people[id];
    // YAML's merge keys, for example, can define an entry where an edit doesn't find it.
    if (left !== undefined && left.logins.length + left.slack.length > 0) {
      const fix = `Delete the logins and Slack IDs of ${id} there yourself.`;
      throw new ConfigError(`Can't edit the entry of ${id} in ${policyFile}.`, { code: 'KEYBUZZ_POLICY_INVALID', fix });
    }
    await setup.change(`Remove ${id} from ${policyFile}`, () => saveFile(policyFile, text, PUBLIC));
  }
  try {
    await save(withoutPerson(before, id));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    // Access must end now, even if the operator has yet to decide who takes over the person's duties.
    await save(withoutAccounts(before, id));
    setup.print(`! ${id} stays in policy.yaml without any account. To delete the entry, first fix this:`);
    setup.print(error.message);
  }
  return { id, logins };
}
