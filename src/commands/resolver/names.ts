import { findHost, type Host } from '../../inventory/index.ts';
import { splitName } from '../../modules/contract/apps.ts';
import { nearest } from '../grammar/suggest.ts';
import { clustersOn, namesOf, shortName, type Known } from './known.ts';

/** What a command is about. Fields narrow each other: a module with a host is its node there. */
export type Target = Partial<Record<'run' | 'alert' | 'app' | 'service' | 'host' | 'module' | 'lock', string>>;

/** Unlike aliases, these only describe a module, so they never start a change. */
const DESCRIPTIONS: Readonly<Record<string, readonly string[]>> = {
  postgresql: ['db', 'database', 'sql', 'patroni'],
  mariadb: ['db', 'database', 'sql'],
  redis: ['cache'],
  rabbitmq: ['queue', 'broker', 'mq', 'amqp'],
  minio: ['storage', 'object-storage', 'bucket'],
  k3s: ['ingress', 'control-plane'],
  lb: ['load-balancer', 'loadbalancer', 'balancer'],
  apps: ['site', 'website'],
  base: ['os', 'firewall', 'ntp'],
};

/** Two proquints. */
export const RUN_ID = /^(?:[b-z][aiou]){2}[b-z]-(?:[b-z][aiou]){2}[b-z]$/;

const partsOf = (name: string): string[] => name.toLowerCase().split(/[\W_]+/);

/** `redis2` and `redis-02` are both the second `redis`. */
function splitNumber(word: string): { stem: string; number: number | undefined } {
  const [, stem = word, digits] = /^(.*[a-z])[-_]?(\d+)$/.exec(word) ?? [];
  return { stem, number: digits === undefined ? undefined : Number(digits) };
}

/** True if the inventory says all of this about the host: `vault`, `worker-3`, `rabbit2`. */
function describesHost(word: string, host: Host, known: Known): boolean {
  const { stem, number } = splitNumber(word);
  const names = [host.name, host.fqdn.replace(/\..*/, '')].map(splitNumber);
  if (number !== undefined && !names.some((name) => name.number === number)) return false;
  const clusters = clustersOn(host.name, known).flatMap(namesOf);
  const tags = [...names.map((name) => name.stem), host.role, host.subrole, host.stack, ...clusters].flatMap(partsOf);
  return partsOf(stem).every((part) => part !== '' && tags.includes(part));
}

function findApps(known: Known, matches: (app: string) => boolean): Target[] {
  return known.apps.filter(matches).map((app) => ({ app }));
}

function findModules(known: Known, matches: (module: Known['modules'][number]) => boolean): Target[] {
  return known.modules.filter(matches).map(({ name }) => ({ module: name }));
}

function findHosts(known: Known, matches: (host: Host) => boolean): Target[] {
  return known.hosts.filter(matches).map(({ name }) => ({ host: name }));
}

function findServices(known: Known, matches: (name: string) => boolean): Target[] {
  const all = known.services.map(({ host, name }) => ({ host, service: shortName(name) }));
  return all.filter(({ service }) => matches(service));
}

type Lookup = (word: string, known: Known) => Target[];

/** Whole names, in order of precedence. */
const BY_NAME: readonly Lookup[] = [
  (word, known) => findModules(known, ({ name }) => name === word),
  (word, known) => findHosts(known, (host) => findHost({ hosts: [host] }, word) !== undefined),
  (word, known) => findApps(known, (app) => app === word || splitName(app).name === word),
  (word, known) => findModules(known, (module) => namesOf(module).includes(word)),
  (word, { runs }) =>
    runs.filter(({ runId }) => `${runId}-`.startsWith(`${word}-`)).map(({ runId }) => ({ run: runId })),
  (word, { alerts }) => (alerts.some(({ alert }) => alert?.id === word) ? [{ alert: word }] : []),
  (word, known) => findModules(known, ({ name }) => DESCRIPTIONS[name]?.includes(word) === true),
  (word, known) => findServices(known, (name) => name === shortName(word)),
  (word, known) => (/\d$/.test(word) ? findHosts(known, (host) => describesHost(word, host, known)) : []),
];

/** True for a part of the app's name (`front` or `frontend`), and for the name of one of its pods. */
function describesApp(word: string, app: string): boolean {
  const isPod = word.replace(/-[\da-z]{5,10}-[\da-z]{3,5}$/, '') === splitName(app).name;
  return isPod || partsOf(app).some((part) => [part, `${part}end`].includes(word));
}

/** Parts of names. */
const BY_PART: readonly Lookup[] = [
  (word, known) => findApps(known, (app) => describesApp(word, app)),
  (word, known) => findServices(known, (name) => partsOf(name).includes(word)),
  (word, known) => findHosts(known, (host) => describesHost(word, host, known)),
];

/** Of a plural, or of a service's own tool: `patronictl`, `redis-cli`. */
const SUFFIX = /(?<=..)(?:s|ctl|admin|-cli|-diagnostics)$/;

function lookUp(lookups: readonly Lookup[], word: string, known: Known): Target[] {
  for (const lookup of lookups) {
    for (const form of new Set([word, word.replace(SUFFIX, '')])) {
      const found = lookup(form, known);
      if (found.length > 0) return found;
    }
  }
  return [];
}

/** What has this name. */
export function findNamed(word: string, known: Known): Target[] {
  return lookUp(BY_NAME, word, known);
}

/** All that a word in lower case may refer to. */
export function identify(word: string, known: Known): Target[] {
  return lookUp([...BY_NAME, ...BY_PART], word, known);
}

/** The same for a word with a typo, a number that none of these hosts has, or the ID of an older run. */
export function identifyMistyped(word: string, known: Known): Target[] {
  const siblings = findHosts(known, (host) => describesHost(splitNumber(word).stem, host, known));
  if (siblings.length > 0) return siblings;
  const near = nearest(word, [
    ...known.modules.flatMap(namesOf),
    ...known.hosts.map(({ name }) => name),
    ...known.apps.map((app) => splitName(app).name),
    ...known.services.map(({ name }) => shortName(name)),
    ...known.runs.map(({ runId }) => runId),
  ]);
  if (near !== undefined) return findNamed(near, known);
  return RUN_ID.test(word) ? [{ run: word }] : [];
}
