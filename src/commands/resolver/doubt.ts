import { isKnownApp, type KnownNames } from '../grammar/arguments.ts';
import type { Parsed } from '../grammar/parse.ts';
import type { Spec } from '../grammar/spec.ts';
import { wordsIn } from './intent.ts';
import { clustersOn, mainServices, namesOf, shortName, type Known } from './known.ts';
import { identify, RUN_ID, type Target } from './names.ts';
import { findKeyword } from './sentence.ts';
import { FILLERS } from './vocabulary.ts';

/** Nobody gives these as the reason for a freeze or a lock. */
const NO_REASON = /^(?:is )?(?:status|list|show|active|off|over|end|stop|lift|cancel|help|-h|\?)(?: now| please)?\??$/i;
/** Nobody calls a version or a service so. */
const NO_NAME = /^(?:status|history|help|now|please)$/i;

/** `logs redis-01 redis`: the host has no service of that name, and the word means something else. */
function isNoService(word: string, host: string, known: Known): boolean {
  const names = known.services.filter((service) => service.host === host).map(({ name }) => shortName(name));
  if (names.length === 0 || names.includes(shortName(word))) return false;
  // Docker itself isn't listed, and must not be taken for a unit such as `redis-docker`.
  if (shortName(word) === 'docker') return false;
  if (NO_NAME.test(word) || known.hosts.some(({ name }) => name === word && name !== host)) return true;
  const running = clustersOn(host, known)
    .filter((module) => mainServices(module, host, known).some((name) => names.includes(name)))
    .map(({ name }) => name);
  const isThere = (one: Target) => running.includes(one.module ?? '') || (one.host === host && 'service' in one);
  return wordsIn(FILLERS).includes(word) || identify(word, known).some(isThere);
}

/**
 * The grammar takes any word for an app or a service, since it may be new. True if such a word is known as something
 * else, as in `status haproxy` or `rollback redis`. `load` is only called for commands with such a word.
 */
export async function isDoubtful(
  { verb, values }: Parsed<Spec>,
  names: KnownNames,
  load: () => Promise<Known>,
): Promise<boolean> {
  const [parameter, next] = Object.values(verb.parameters);
  const [first = '', second = ''] = Object.keys(verb.parameters).map((name) => String(values[name] ?? ''));
  if (parameter === undefined || first === '' || first.includes('/')) return false;
  const { kind, takesApp, takesHost } = parameter;
  if (kind === 'text') return NO_REASON.test(first);
  if (kind === 'lock') return NO_REASON.test(second);
  if (next?.kind === 'tag' && NO_NAME.test(second)) return true;
  if ((kind !== 'app' && takesApp !== true) || (kind === 'module' && names.modules.includes(first))) return false;
  const isHost = names.hosts.some(({ name }) => name === first);
  if (isHost && takesHost === true) return second !== '' && isNoService(second, first, await load());
  const known = await load();
  if (isKnownApp(first, known.apps)) return false;
  if (isHost || known.modules.flatMap(namesOf).includes(first) || findKeyword(first, known).length > 0) return true;
  if (RUN_ID.test(first)) return kind !== 'run';
  return identify(first, known).some(({ app }) => kind !== 'app' || app !== undefined);
}
