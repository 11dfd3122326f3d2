import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type * as z from 'zod';
import { configError, isMissing, type ValidationError } from '../core/errors.ts';
import { overlaps } from '../core/networks.ts';
import { visibleText } from '../core/visible-text.ts';
import { readYaml } from '../core/yaml-lines.ts';
import { Platform } from './platform-schema.ts';

const CODE = 'KEYBUZZ_PLATFORM_INVALID';

/** The platform without a platform.yaml. */
export const DEFAULT_PLATFORM: Platform = Platform.parse({});

/** A load balancer at Hetzner, with its private address. */
export type LoadBalancer = Platform['loadBalancers']['internal'];

/** The private load balancers, then the public ones. */
export function listLoadBalancers({ loadBalancers }: Platform): LoadBalancer[] {
  return [loadBalancers.internal, loadBalancers.mariadb, ...loadBalancers.public];
}

/** YAML reads a section as null when all of its lines are comments. At the top it then has its default, further down it is empty. */
function fillEmptySections(value: unknown, depth = 0): unknown {
  if (value === null) return depth === 1 ? undefined : {};
  if (typeof value !== 'object' || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, fillEmptySections(inner, depth + 1)]));
}

function describeIssue(issue: z.core.$ZodIssue): ValidationError[] {
  const at = (what: string, ...more: string[]) => {
    const path = [...issue.path.map(String), ...more];
    return { where: path.length === 0 ? 'the file' : path.join('/'), what, fix: issue.message };
  };
  if (issue.code === 'unrecognized_keys') return issue.keys.map((key) => at('is not a setting', key));
  if (issue.code === 'invalid_key') return [at('is not a valid name')];
  if (issue.input === undefined) return [at('is missing')];
  const written = JSON.stringify(issue.input);
  return [at(written === '{}' ? 'is empty' : `${written} is not valid`)];
}

/** Errors that only show when settings are compared. */
function findConflicts(platform: Platform): ValidationError[] {
  const { network, k3s, apps } = platform;
  const errors: ValidationError[] = [];
  const balancers = listLoadBalancers(platform);
  for (const [index, balancer] of balancers.entries()) {
    const where = `loadBalancers/${['internal', 'mariadb'][index] ?? `public/${index - 2}`}`;
    if (!overlaps(network, balancer.address)) {
      const what = `${balancer.address} is outside of the network ${network}`;
      errors.push({ where: `${where}/address`, what, fix: 'Write its private address.' });
    }
    for (const field of ['name', 'address'] as const) {
      if (!balancers.slice(0, index).some((other) => other[field] === balancer[field])) continue;
      const what = `another load balancer has the ${field} ${balancer[field]}`;
      errors.push({ where: `${where}/${field}`, what, fix: 'Correct one of the two.' });
    }
  }
  if (overlaps(k3s.pods, k3s.services)) {
    const what = `${k3s.services} overlaps with the pod network ${k3s.pods}`;
    errors.push({ where: 'k3s/services', what, fix: 'Choose two separate networks.' });
  }
  for (const app of apps) {
    const first = apps.find(({ host }) => host === app.host) ?? app;
    if (first === app) continue;
    const what = `${app.host} already belongs to the app ${first.name}`;
    errors.push({ where: `apps/${app.name}/host`, what, fix: 'Correct one of the two.' });
  }
  return errors;
}

/** Parses platform.yaml. Throws one ConfigError that lists every error with its line and its fix. */
export function parsePlatform(text: string, file: string): Platform {
  const { value, withLine } = readYaml(text, file, CODE);
  const parsed = Platform.safeParse(fillEmptySections(value), { reportInput: true });
  const errors = parsed.success ? findConflicts(parsed.data) : parsed.error.issues.flatMap(describeIssue);
  if (!parsed.success || errors.length > 0) throw configError(file, CODE, errors.map(withLine));
  return parsed.data;
}

/** Reads the platform.yaml beside servers.tsv, which may be missing. Throws ConfigError like `parsePlatform`. */
export function loadPlatform(inventoryFile: string): Platform {
  const file = join(dirname(inventoryFile), 'platform.yaml');
  let text: string;
  try {
    text = visibleText(readFileSync(file));
  } catch (cause) {
    if (isMissing(cause)) return DEFAULT_PLATFORM;
    const what = `can't be read: ${cause instanceof Error ? cause.message : String(cause)}`;
    throw configError(file, 'KEYBUZZ_PLATFORM_UNREADABLE', [
      { where: 'the file', what, fix: 'Let this user read it.' },
    ]);
  }
  return parsePlatform(text, file);
}
