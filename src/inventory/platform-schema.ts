import { isIP, isIPv4 } from 'node:net';
import * as z from 'zod';
import { isNetwork, isPrivate, nthAddress } from '../core/networks.ts';

// The error of each schema here is the fix that the operator reads. Settings end up in SQL, in configuration files and
// among the options of programs, so no schema accepts a character that is special there.

/** Text that passes a test. YAML reads `16` as a number, which counts as its digits. */
function text(test: RegExp | ((value: string) => boolean), error: string) {
  return z.preprocess(
    (value) => (typeof value === 'number' ? String(value) : value),
    z.string({ error }).refine((value) => (test instanceof RegExp ? test.test(value) : test(value)), { error }),
  );
}

function integer(min: number, max: number) {
  return z
    .int({ error: `Write a whole number from ${min} to ${max}.` })
    .min(min)
    .max(max);
}

function list<Item extends z.ZodType>(item: Item, minLength = 1) {
  return z
    .array(item, { error: `Write a list in [ ]${minLength > 0 ? ', with at least one item' : ''}.` })
    .min(minLength);
}

function section<Shape extends z.ZodRawShape>(shape: Shape) {
  return z.strictObject(shape, { error: `The settings here are ${Object.keys(shape).join(', ')}.` });
}

/** Values by names that the operator chooses. */
function named<Value extends z.ZodType>(name: RegExp | z.ZodString, value: Value, error: string) {
  return z.record(name instanceof RegExp ? z.string().regex(name) : name, value, { error });
}

function isTimeZone(name: string): boolean {
  try {
    // Intl ignores case, but the hosts' file names don't.
    const known = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone;
    return /^[A-Z][\w/+-]*$/.test(name) && (known === name || known.toLowerCase() !== name.toLowerCase());
  } catch {
    return false;
  }
}

/** A host label of RFC 1123, in lower case since it also names directories. */
export const LABEL = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?';

const domain = text(
  new RegExp(`^${LABEL}(?:\\.${LABEL})+$`),
  'Write a domain name in lower case, such as example.org.',
);
const address = text(isIPv4, 'Write an IPv4 address, such as 10.0.0.10.');

/** Firewalls trust these networks. A smaller one has no room for the load balancers' default addresses. */
const network = text(
  (value) => isNetwork(value) && isPrivate(value) && Number(value.split('/')[1]) <= 27,
  'Write a network by its first address, within 10.0.0.0/8, 172.16.0.0/12 or 192.168.0.0/16, and no smaller than /27.',
);

/** Galera allows 32 characters. */
const name = text(/^[a-z][a-z0-9_-]{0,31}$/, 'Write up to 32 of a-z, 0-9, - and _, starting with a letter.');

/** Databases and users that PostgreSQL, PgBouncer, MariaDB, ProxySQL or our own scripts already have. */
const RESERVED =
  /^(?:postgres|template[01]|public|none|replicator|pgbouncer|pg_.*|mysql|root|sys|admin|stats|keybuzz_monitor|.*_schema)$/;

/** The name of the applications' database, and of their user. */
const database = text(
  (value) => /^[a-z][a-z0-9_]{0,31}$/.test(value) && !RESERVED.test(value),
  'Write up to 32 of a-z, 0-9 and _, starting with a letter, and no name of a built-in database or user.',
);

/** From the platform's document. */
const SYSCTL = {
  'net.core.somaxconn': '65535',
  'net.ipv4.tcp_fin_timeout': '15',
  'net.ipv4.tcp_keepalive_time': '300',
  'fs.inotify.max_user_instances': '8192',
  'fs.inotify.max_user_watches': '524288',
  'vm.swappiness': '10',
};

const SSHD = {
  PasswordAuthentication: 'no',
  KbdInteractiveAuthentication: 'no',
  PermitRootLogin: 'prohibit-password',
  PubkeyAuthentication: 'yes',
  X11Forwarding: 'no',
  AllowTcpForwarding: 'no',
  MaxSessions: '4',
  MaxAuthTries: '3',
};

/** sshd ignores case, so ours would win over another spelling. Match and Include are not settings, and affect other lines. */
const sshdKeyword = z
  .string()
  .regex(/^[A-Z][A-Za-z0-9]+$/)
  .refine((key) => key in SSHD || !new RegExp(`^(?:Match|Include|${Object.keys(SSHD).join('|')})$`, 'i').test(key));

/** Settings of another program, which are added to ours or replace them. */
function overriding(ours: Record<string, string>, key: RegExp | z.ZodString, example: string) {
  const value = text(/^[\w@.,:/+-]+(?: [\w@.,:/+-]+)*$/, 'Write words or numbers, such as yes or 1024 65535.');
  return named(key, value, `Write settings such as ${example}.`)
    .default({})
    .transform((own) => ({ ...ours, ...own }));
}

const sshSources = list(
  text((value) => isIPv4(value) || isNetwork(value), 'Write an address or a network, such as 203.0.113.0/24.'),
  0,
).default([]);

const Hosts = section({
  timeZone: text(isTimeZone, 'Write a time zone such as Europe/Paris or UTC.')
    .default('Europe/Paris')
    .describe('The time zone of all hosts'),
  // docs.hetzner.com, "Recursive name servers".
  resolvers: list(
    text((value) => isIP(value) !== 0 && !value.includes('%'), 'Write an IP address, such as 185.12.64.1.'),
  )
    .default(['185.12.64.1', '185.12.64.2'])
    .describe('DNS servers, in order'),
  sshFrom: sshSources.describe('Addresses and networks that may log in, besides `network` and the orchestrator'),
  workers: sshSources.describe(
    "Addresses and networks that may use KeyBuzz's SSH key. If empty: `network`, the orchestrator and `sshFrom`",
  ),
  manualRestart: list(text(/^[a-z0-9][a-z0-9.-]*$/, 'Write the name of a host, such as vault-01.'), 0)
    .default([])
    .describe('Hosts on which an update only restarts anything if it names them'),
  sysctl: overriding(SYSCTL, /^[a-z]+(?:\.[\w-]+)+$/, 'vm.swappiness: 10').describe(
    'Kernel settings, merged with the defaults',
  ),
  sshd: overriding(
    SSHD,
    sshdKeyword,
    'MaxAuthTries: 3, spelt as in man sshd_config, but not Match or Include',
  ).describe('Settings of sshd, merged with the defaults'),
});

const balancerName = text(new RegExp(`^${LABEL}$`), 'Write a name of a-z, 0-9 and -, such as lb-haproxy.');

function privateBalancer(defaultName: string) {
  return section({ name: balancerName.default(defaultName), address: address.optional() }).prefault({});
}

const LoadBalancers = section({
  internal: privateBalancer('lb-haproxy').describe('In front of PostgreSQL, Redis and RabbitMQ'),
  mariadb: privateBalancer('lb-mariadb').describe('In front of ProxySQL'),
  public: list(section({ name: balancerName, address }))
    .optional()
    .describe('In front of the apps'),
});

const Postgresql = section({
  // Patroni's file has the name without quotes.
  cluster: name
    .refine((value) => !/^(?:yes|no|on|off|true|false|null)$/.test(value), {
      error: "Choose another name: Patroni doesn't read this word as text.",
    })
    .default('keybuzz-pg')
    .describe("Fixed. Patroni's scope"),
  store: z
    .enum(['raft', 'etcd3'], { error: 'Write raft or etcd3.' })
    .default('raft')
    .describe('`raft` or `etcd3`, for a new cluster; `migrate postgresql` moves a running one'),
  version: text(/^(?:distribution|[1-9]\d)$/, 'Write a major version such as 17, or distribution.')
    .default('distribution')
    .describe('Fixed. A major version such as 17'),
  synchronous: z
    .boolean({ error: 'Write true or false.' })
    .default(true)
    .describe('A commit waits for a replica, so that no failover loses it'),
  database: database.default('keybuzz').describe("Fixed. The applications' database and user"),
});

const Mariadb = section({
  cluster: name.default('keybuzz-galera').describe('Fixed. Its name in Galera'),
  database: database.default('erpnext').describe("Fixed. The applications' database and user"),
  gcache: text(/^[1-9]\d{0,5}[MG]$/, 'Write a size such as 512M or 1G.')
    .default('1G')
    .describe('Recent writes that a node keeps, so that another can rejoin without a full copy'),
  otherNodes: list(address, 0)
    .default([])
    .describe('Addresses that may join Galera besides the three nodes, such as an arbitrator'),
});

/** Names with `/` between them. The first may be a registry with a port. */
const PATH = String.raw`[A-Za-z0-9][\w.+%~-]*(?::\d{1,5}(?=/))?(?:/[A-Za-z0-9][\w.+%~-]*)*`;

const App = section({
  image: text(
    new RegExp(String.raw`^${PATH}(?::\w[\w.-]{0,127})?(?:@sha256:[0-9a-f]{64})?$`),
    'Write an image as registry.example.org/api:1.2@sha256:<64 digits>.',
  )
    .default('')
    .describe('The image for the first deploy, with its digest'),
  port: integer(1, 65_535).describe('The port of its container'),
  replicas: integer(1, 100).default(2).describe('Number of pods'),
  health: text(/^\/[\w./~-]*$/, 'Write a path such as /healthz.')
    .default('/')
    .describe('The path of its health check'),
  host: domain.optional().describe('Its host name, if not `<name>.<domain>`'),
});

const Git = section({
  url: text(
    /^(?:(?:https?|git|file):\/\/[\w.:-]*\/|ssh:\/\/\w[\w.:@-]*\/|\w[\w.@-]*:(?!\/\/)|\/)[\w./~%+-]+$/,
    'Write an address such as git@git.example.org:ops/manifests.git, without a password.',
  ).describe('The repository of the manifests, for releases through Git'),
  branch: text(/^\w[\w./-]*$/, 'Write a branch such as main.')
    .default('main')
    .describe('The branch for releases'),
  path: text(/^(?!.*\.\.)[\w.][\w./-]*$/, 'Write a folder of the repository, such as k8s.')
    .default('.')
    .describe('The folder of the manifests'),
});

const DEFAULT_APPS = {
  'platform-api': App.parse({ port: 8080, health: '/healthz' }),
  platform: App.parse({ port: 3000 }),
};

/** Apps by their names, and the setting `git`. */
const Apps = named(
  /^[a-z](?:[a-z0-9-]{0,38}[a-z0-9])?$/,
  z.unknown(),
  'List apps by names of a-z, 0-9 and -, such as platform-api.',
)
  .refine((apps) => Object.keys(apps).length > 0, { error: 'List at least one app, or leave this out.' })
  .transform((apps): unknown => apps)
  .pipe(z.object({ git: Git.optional() }).catchall(App))
  .default({});

const Url = section({
  address: text(
    /^https?:\/\/[A-Za-z0-9][\w.-]*(?::\d{1,5})?(?:\/[\w.+%~/?&=-]*)?$/,
    'Write an address such as https://localhost:8200/v1/sys/health, without a password.',
  ),
  status: integer(100, 599).default(200),
});

const Pin = section({
  version: text(/^\w[\w.+~:-]{0,79}$/, 'Write a version such as v1.33.5+k3s1.'),
  sha256: text(/^[0-9a-f]{64}$/, 'Write the 64 digits that sha256sum prints for the file.'),
  path: text(new RegExp(`^${PATH}$`), 'Write a path below base, such as minio/minio.'),
});

const Downloads = section({
  base: text(
    new RegExp(`^(?:https?://[A-Za-z0-9][\\w.-]*(?::\\d{1,5})?(?:/[\\w.+%~-]*)*)?$`),
    'Write an address such as https://files.example.org/keybuzz, without a password.',
  )
    .default('')
    .transform((base) => base.replace(/\/+$/, ''))
    .describe("A directory on your web server; without it, MinIO comes from GitHub, and K3s can't be installed"),
  pins: named(/^(?:k3s|minio)$/, Pin, 'List pins by the name of their program: k3s or minio.')
    .default({})
    .describe('Another build of `k3s` or `minio`: its `version`, `sha256`, and `path` below `base`'),
});

const Settings = section({
  domain: domain.default('keybuzz.io').describe('Fixed by MinIO. The DNS zone of its nodes and of the apps'),
  network: network
    .default('10.0.0.0/16')
    .describe('The private range with all hosts; firewalls and databases admit only it'),
  hosts: Hosts.prefault({}),
  loadBalancers: LoadBalancers.prefault({}),
  postgresql: Postgresql.prefault({}),
  redis: section({ cluster: name.default('kb-redis-master').describe('Fixed. Its name in Sentinel') }).prefault({}),
  rabbitmq: section({
    cluster: name.default('keybuzz-queue').describe('Fixed. Its name in RabbitMQ'),
    vhost: name.default('keybuzz').describe("Fixed. The applications' virtual host"),
  }).prefault({}),
  mariadb: Mariadb.prefault({}),
  // MinIO accepts more, but its default parity is at most 4: with 5 drives, no object can be read while a node is down.
  minio: section({ drivesPerNode: integer(1, 4).default(1).describe('Fixed. From 1 to 4') }).prefault({}),
  // K3s' own defaults.
  k3s: section({
    pods: network.default('10.42.0.0/16').describe('Fixed. A private range without hosts'),
    services: network.default('10.43.0.0/16').describe('Fixed. A private range without hosts'),
  }).prefault({}),
  apps: Apps,
  urls: named(/^[a-z0-9][a-z0-9.-]*$/, list(Url), 'List URLs by the name of their host, such as vault-01.')
    .default({})
    .describe('By host, a list of `address` and optional `status` (200); requested there, and any other result alerts'),
  backup: section({
    offSite: text(
      /^(?:(?:rest|s3|b2|azure|rclone):[\w.:/-]+|sftp:[\w@.:/-]+)$/,
      'Write a repository of restic without its login, such as rest:https://backups.example.com/keybuzz.',
    )
      .optional()
      .describe('The restic repository for the off-site copy, without its login'),
    exclude: list(text(/^[a-z0-9][a-z0-9.-]*$/, 'Write the name of a source, such as analytics-db-01.'), 0)
      .default([])
      .describe('Sources that are not backed up'),
  }).prefault({}),
  downloads: Downloads.prefault({}),
});

/** Fills in the defaults that follow from the domain and the network. */
function deriveDefaults(settings: z.infer<typeof Settings>) {
  const { internal, mariadb } = settings.loadBalancers;
  const { git, ...apps } = settings.apps;
  const at = (n: number) => nthAddress(settings.network, n);
  return {
    ...settings,
    loadBalancers: {
      internal: { name: internal.name, address: internal.address ?? at(10) },
      mariadb: { name: mariadb.name, address: mariadb.address ?? at(20) },
      public: settings.loadBalancers.public ?? [
        { name: 'lb-keybuzz-1', address: at(5) },
        { name: 'lb-keybuzz-2', address: at(6) },
      ],
    },
    ...(git && { git }),
    apps: Object.entries(Object.keys(apps).length > 0 ? apps : DEFAULT_APPS).map(([app, own]) => ({
      ...own,
      name: app,
      host: own.host ?? `${app}.${settings.domain}`,
    })),
  };
}

/** Everything that belongs to one platform: platform.yaml with its defaults. Its descriptions become docs/reference/settings.md. */
export const Platform = Settings.transform(deriveDefaults);
export type Platform = z.infer<typeof Platform>;
