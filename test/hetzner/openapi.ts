import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import Ajv from 'ajv';
import { findPathTemplate, type Exchange } from '../../sandbox/hetzner/index.ts';

/** Hetzner's OpenAPI document, which is not part of the repository. */
const DOCUMENT = join(import.meta.dirname, '../../../shared/hetzner-openapi.json');

/** False: the tests that need it are skipped. */
export const hasDocument = existsSync(DOCUMENT);

type Json = Record<string, unknown>;

function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Translates `nullable` of OpenAPI 3.0 to JSON Schema. */
function withNull(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withNull);
  if (!isObject(value)) return value;
  const { nullable, ...rest } = Object.fromEntries(Object.entries(value).map(([key, one]) => [key, withNull(one)]));
  return nullable === true ? { anyOf: [{ type: 'null' }, rest] } : rest;
}

/** Changes since the document: servers have no datacenter any more, and HTTP services have an idle timeout. */
function patch(document: unknown): void {
  if (Array.isArray(document)) for (const one of document) patch(one);
  if (!isObject(document)) return;
  const { required, properties } = document;
  if (Array.isArray(required) && isObject(properties)) {
    if (required.includes('datacenter')) document.required = required.filter((name) => name !== 'datacenter');
    if ('sticky_sessions' in properties) Object.assign(properties, { timeout_idle: { type: 'integer' } });
  }
  for (const one of Object.values(document)) patch(one);
}

function at(value: unknown, ...path: string[]): unknown {
  return path.reduce<unknown>((found, key) => (isObject(found) ? found[key] : undefined), value);
}

const pointer = (parts: readonly string[]) =>
  `#/${parts.map((part) => encodeURIComponent(part.replaceAll('~', '~0').replaceAll('/', '~1'))).join('/')}`;

/** Returns a function that lists how an exchange violates the document. */
export function openDocument(): (exchange: Exchange) => string[] {
  const document: unknown = JSON.parse(readFileSync(DOCUMENT, 'utf8'));
  patch(document);
  const ajv = new Ajv({ unknownFormats: 'ignore', allErrors: true, logger: false });
  ajv.addSchema(withNull(document) as Json, 'hetzner');

  function findViolations(path: string[], value: unknown, what: string): string[] {
    const validate = ajv.getSchema(`hetzner${pointer(path)}`) ?? ajv.compile({ $ref: `hetzner${pointer(path)}` });
    if (validate(value) === true) return [];
    return [`${what}: ${ajv.errorsText(validate.errors)} in ${JSON.stringify(value)}`];
  }

  function queryFaults(operation: unknown, { query }: Exchange, what: string): string[] {
    const known = at(operation, 'parameters');
    const names = Array.isArray(known) ? known.map((one) => String(at(one, 'name'))) : [];
    return [...new URLSearchParams(query).keys()]
      .filter((name) => !names.includes(name))
      .map((name) => `${what}: there is no parameter ${name}`);
  }

  return (exchange) => {
    const { method, path, body, status, answer, fault } = exchange;
    const what = `${method} ${path} ${status}`;
    const template = findPathTemplate(method, path);
    const verb = method.toLowerCase();
    const operation = at(document, 'paths', template, verb);
    if (operation === undefined) return [`${what}: the document has no ${method} ${template}`];
    const faults = queryFaults(operation, exchange, what);
    const asked = ['paths', template, verb, 'requestBody', 'content', 'application/json', 'schema'];
    if (typeof body === 'string') faults.push(...findViolations(asked, JSON.parse(body), `${what}: request`));
    else if (at(document, ...asked.slice(0, 4)) !== undefined) faults.push(`${what}: lacks its body`);
    // No response, or one from a proxy: the document does not describe it.
    if (status === 0 || fault === '502') return faults;
    const code =
      String(status) in ((at(operation, 'responses') ?? {}) as Json) ? String(status) : `${Math.floor(status / 100)}xx`;
    if (status === 204) return faults;
    const responseSchema = ['paths', template, verb, 'responses', code, 'content', 'application/json', 'schema'];
    const given: unknown = typeof answer === 'string' ? JSON.parse(answer) : answer;
    return [...faults, ...findViolations(responseSchema, given, `${what}: answer`)];
  };
}
