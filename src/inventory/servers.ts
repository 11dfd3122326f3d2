import { isIPv4 } from 'node:net';
import { configError, type ValidationError } from '../core/errors.ts';
import { listLocalAddresses, overlaps } from '../core/networks.ts';
import { count } from '../core/text.ts';
import { visibleText } from '../core/visible-text.ts';
import { COLUMNS, describeCell, readCells, readHeader, type Header } from './header.ts';
import { LABEL, type Platform } from './platform-schema.ts';
import { DEFAULT_PLATFORM, listLoadBalancers } from './platform.ts';
import { detectDelimiter, readRows } from './rows.ts';

/** One row of servers.tsv. */
export interface Host {
  name: string;
  env: string;
  publicIp: string;
  /** The worker connects to this address. */
  privateIp: string;
  fqdn: string;
  user: string;
  pool: string;
  role: string;
  /** For Redis only the role at installation. */
  subrole: string;
  stack: string;
  core: string;
  notes: string;
  /** Line in servers.tsv, for errors. */
  line: number;
}

export interface Inventory {
  file: string;
  /** The hosts that KeyBuzz manages: those with the orchestrator's ENV. */
  hosts: Host[];
  /** Hosts of other environments: listed, but never checked or changed. */
  otherHosts?: Host[];
  /** Of several rows with the role `orchestrator`, the name of the local one. Read it with `findOrchestrator`. */
  localOrchestrator?: string;
  /** The settings of platform.yaml, with their defaults. */
  platform: Platform;
  /** KEYBUZZ_SSH_PORT; read it with `getSshPort`. */
  sshPort?: number;
}

type Field = (typeof COLUMNS)[number]['field'];

const NAME_PATTERN = new RegExp(`^${LABEL}$`);
const FQDN_PATTERN = new RegExp(`^(?=.{1,253}$)${LABEL}(?:\\.${LABEL})+$`);
const USER_PATTERN = /^[a-z_][a-z0-9_-]{0,31}$/;
const ROLE_PATTERN = /^[a-z0-9][a-z0-9_-]*$/;
/** C0, DEL and C1: a terminal that shows the cell would interpret them. */
const CONTROL = /\p{Cc}/u;

interface Rule {
  isValid: (cell: string) => boolean;
  expected: string;
  fix: string;
}

/** Cells that are compared with other text, so case and the kind of dash must not matter. */
const KEYS: readonly Field[] = ['env', 'name', 'fqdn', 'role', 'subrole', 'stack'];

/** A stray quote or a look-alike letter would silently take the host out of its module. */
const PLAIN: Rule = {
  isValid: (cell) => /^[ -~\p{Script=Latin}]*$/u.test(cell) && !/^["']|["']$/.test(cell),
  expected: 'plain text',
  fix: 'Type the cell again, without quotes or special characters.',
};

const RULES: Partial<Record<Field, Rule>> = {
  env: PLAIN,
  subrole: PLAIN,
  stack: PLAIN,
  name: {
    isValid: (cell) => NAME_PATTERN.test(cell),
    expected: 'a host name',
    fix: 'Use a-z, 0-9 and -, such as redis-01.',
  },
  privateIp: { isValid: isIPv4, expected: 'an IPv4 address', fix: 'Write it as 10.0.0.123.' },
  publicIp: {
    isValid: (cell) => cell === '' || isIPv4(cell),
    expected: 'an IPv4 address',
    fix: 'Write it as 203.0.113.7, or leave the cell empty.',
  },
  fqdn: {
    isValid: (cell) => FQDN_PATTERN.test(cell),
    expected: 'a full domain name',
    fix: 'Write it with its domain, such as redis-01.keybuzz.io.',
  },
  user: {
    isValid: (cell) => USER_PATTERN.test(cell),
    expected: 'a user name',
    fix: 'Write the user for SSH logins, such as root.',
  },
  role: {
    isValid: (cell) => ROLE_PATTERN.test(cell),
    expected: 'a role',
    fix: 'Use a-z, 0-9, - and _, such as redis.',
  },
};

function parseRow(cells: string[], line: number, header: Header): { host: Host; faults: ValidationError[] } {
  const host: Host = {
    name: '',
    env: '',
    publicIp: '',
    privateIp: '',
    fqdn: '',
    user: '',
    pool: '',
    role: '',
    subrole: '',
    stack: '',
    core: '',
    notes: '',
    line,
  };
  if (cells.length !== header.length) {
    const what = `has ${cells.length} columns instead of ${header.length}`;
    const fault = { where: `line ${line}`, what, fix: 'Separate the cells as in the header, not with spaces.' };
    return { host, faults: [fault] };
  }
  const faults: ValidationError[] = [];
  for (const { title, field } of COLUMNS) {
    const cell = cells[header.indexOf(title)] ?? '';
    const rule = RULES[field];
    host[field] = KEYS.includes(field) ? cell.toLowerCase().replace(/\p{Dash}/gu, '-') : cell;
    if (CONTROL.test(cell)) {
      faults.push({
        where: describeCell(line, title, header),
        what: 'contains a control character',
        fix: 'Type the cell again.',
      });
    } else if (rule !== undefined && !rule.isValid(host[field])) {
      const what = cell === '' ? `is empty, not ${rule.expected}` : `"${cell}" is not ${rule.expected}`;
      faults.push({ where: describeCell(line, title, header), what, fix: rule.fix });
    }
  }
  return { host, faults };
}

/** Checks that names, FQDNs and addresses are unique; each fault names both lines. */
function duplicateFaults(hosts: readonly Host[], platform: Platform, header: Header): ValidationError[] {
  const faults: ValidationError[] = [];
  const seen = { address: new Map<string, string>(), name: new Map<string, string>(), fqdn: new Map<string, string>() };
  for (const { name, address } of listLoadBalancers(platform))
    seen.address.set(address, `the load balancer ${name} (platform.yaml)`);
  for (const host of hosts) {
    const own = new Map<string, string>();
    for (const { title, field } of COLUMNS) {
      const kind = title.startsWith('IP_') ? 'address' : field;
      const value = host[field];
      if ((kind !== 'address' && kind !== 'name' && kind !== 'fqdn') || value === '') continue;
      const earlier = seen[kind].get(value);
      if (earlier !== undefined) {
        const what = `${value} already belongs to ${earlier}`;
        faults.push({ where: describeCell(host.line, title, header), what, fix: 'Correct one of the two.' });
      } else if (kind === 'address') {
        own.set(value, `${host.name} (line ${host.line}, ${title})`);
      } else {
        seen[kind].set(value, `line ${host.line}`);
      }
    }
    for (const [address, owner] of own) seen.address.set(address, owner);
  }
  return faults;
}

/**
 * The firewall and the databases admit only the platform's network, so hosts outside of it couldn't reach each other. Hosts are
 * not held to the default network: simulated and adopted ones work anywhere. For those, the plan of base refuses.
 */
function networkFaults(hosts: readonly Host[], { network }: Platform, header: Header): ValidationError[] {
  const [first, ...others] = hosts.filter(({ privateIp }) => !overlaps(network, privateIp));
  if (first === undefined || network === DEFAULT_PLATFORM.network) return [];
  const more = others.length === 0 ? '' : `, like ${count(others.length, 'other host')}`;
  const what = `${first.privateIp} is outside of the network ${network}${more}`;
  return [
    {
      where: describeCell(first.line, 'IP_PRIVEE', header),
      what,
      fix: 'Correct the address, or network in platform.yaml.',
    },
  ];
}

/** K3s nodes open all ports to pods and services, and route these networks into the cluster, so no host may be in them. */
function k3sFaults(hosts: readonly Host[], { k3s }: Platform, header: Header): ValidationError[] {
  return (['pods', 'services'] as const).flatMap((key) => {
    const host = hosts.find(({ privateIp }) => overlaps(k3s[key], privateIp));
    if (host === undefined) return [];
    const what = `${host.privateIp} is in K3s' network for ${key}, ${k3s[key]}`;
    return [
      {
        where: describeCell(host.line, 'IP_PRIVEE', header),
        what,
        fix: `Correct the address, or k3s.${key} in platform.yaml.`,
      },
    ];
  });
}

const isOrchestratorRow = ({ role }: Host): boolean => role === 'orchestrator';

/** Of several rows with the role `orchestrator`, the row that has an address of this machine. */
function findLocalOrchestrator(hosts: readonly Host[], listAddresses: () => string[]): Host | undefined {
  const rows = hosts.filter(isOrchestratorRow);
  if (rows.length < 2) return undefined;
  const local = listAddresses();
  return rows.find(({ privateIp, publicIp }) => local.includes(privateIp) || local.includes(publicIp));
}

/**
 * The host on which KeyBuzz runs, and which sends its test writes. Of several rows with the role `orchestrator`, such as
 * an old bastion and the current one, it is the row whose address is local, or else the first. Undefined if no row has
 * that role.
 */
export function findOrchestrator({ hosts, localOrchestrator }: Inventory): Host | undefined {
  return hosts.find(({ name }) => name === localOrchestrator) ?? hosts.find(isOrchestratorRow);
}

/** The orchestrator's ENV, and the rows that leave in doubt which hosts belong to it. */
function findEnvironment(
  hosts: readonly Host[],
  local: Host | undefined,
  header: Header,
): { env: string; faults: ValidationError[] } {
  const orchestrators = local === undefined ? hosts.filter(isOrchestratorRow) : [local];
  const deciding = orchestrators.length > 0 ? orchestrators : hosts;
  const [first] = deciding;
  if (first === undefined || hosts.every(({ env }) => env === first.env)) return { env: first?.env ?? '', faults: [] };
  const faults = hosts.flatMap((host) => {
    const where = describeCell(host.line, 'ENV', header);
    if (host.env === '') return [{ where, what: 'is empty', fix: "Write the host's environment, such as prod." }];
    if (host.env === first.env || !deciding.includes(host)) return [];
    const what = `can't tell whether to manage "${host.env}" or "${first.env}" (line ${first.line})`;
    return [{ where, what, fix: 'Give ROLE orchestrator to the host that KeyBuzz runs on, and to no other.' }];
  });
  return { env: first.env, faults };
}

/**
 * Parses servers.tsv as an editor or a spreadsheet saves it. Throws one ConfigError that lists every fault with line,
 * column and fix. `listAddresses` returns the IP addresses of the machine on which this process runs.
 */
export function parseInventory(
  content: Buffer | string,
  file: string,
  platform = DEFAULT_PLATFORM,
  listAddresses = listLocalAddresses,
): Inventory {
  const text = visibleText(content);
  const delimiter = detectDelimiter(text);
  const [first, ...body] = readRows(text, { file, delimiter, columns: COLUMNS.length });
  const header = readHeader(first, file);
  const parsed = body.map((row) => parseRow(readCells(row, header, delimiter), row.line, header));
  const faults = parsed.flatMap((row) => row.faults);
  const hosts = parsed.map((row) => row.host);
  faults.push(...duplicateFaults(hosts, platform, header));
  if (hosts.length === 0) {
    faults.push({
      where: `line ${first?.line ?? 1}`,
      what: 'no host follows the header',
      fix: 'Add a row for each host.',
    });
  }
  const local = findLocalOrchestrator(hosts, listAddresses);
  const { env, faults: doubts } = findEnvironment(hosts, local, header);
  const managed = hosts.filter((host) => host.env === env);
  // An invalid row may be the orchestrator's.
  if (faults.length === 0)
    faults.push(...doubts, ...networkFaults(managed, platform, header), ...k3sFaults(managed, platform, header));
  if (faults.length > 0) throw configError(file, 'KEYBUZZ_INVENTORY_INVALID', faults);
  return {
    file,
    platform,
    hosts: managed,
    otherHosts: hosts.filter((host) => host.env !== env),
    ...(local && { localOrchestrator: local.name }),
  };
}

/** Every row of the file: the managed hosts, then those of other environments. */
export function listedHosts({
  hosts,
  otherHosts = [],
}: {
  hosts: readonly Host[];
  otherHosts?: readonly Host[];
}): Host[] {
  return [...hosts, ...otherHosts];
}

/** The inverse of `parseInventory`, except for line numbers. */
export function formatInventory(inventory: Omit<Inventory, 'platform'>): string {
  const quoted = (cell: string) => (cell.includes('"') ? `"${cell.replaceAll('"', '""')}"` : cell);
  const rows = listedHosts(inventory).map((host) => COLUMNS.map(({ field }) => quoted(host[field])).join('\t'));
  return [COLUMNS.map(({ title }) => title).join('\t'), ...rows, ''].join('\n');
}
