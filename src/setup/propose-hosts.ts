import type { ServerResponse } from '../hetzner/schemas.ts';
import { DEFAULT_PLATFORM, type Host } from '../inventory/index.ts';

type Role = Pick<Host, 'role' | 'subrole' | 'stack'>;

/** The roles by which modules select their hosts (inventory/README.md). The first match applies. */
const ROLES: [words: RegExp, role: Role][] = [
  [/\b(install|orchestrator|bastion)\b/, { role: 'orchestrator', subrole: 'base', stack: '' }],
  [/\bhaproxy\b/, { role: 'lb', subrole: 'internal-haproxy', stack: 'haproxy' }],
  [/\bproxysql\b/, { role: 'db_proxy', subrole: 'proxysql', stack: 'proxysql' }],
  [/\b(maria|mariadb|galera|mysql)\b/, { role: 'db', subrole: 'mariadb', stack: 'mariadb-galera' }],
  [/^(db-(master|slave)|pg|postgres|postgresql|patroni)\b/, { role: 'db', subrole: 'postgres', stack: 'patroni-node' }],
  [/\bredis\b/, { role: 'redis', subrole: 'replica', stack: 'redis-sentinel' }],
  [/\b(queue|rabbit|rabbitmq)\b/, { role: 'queue', subrole: 'rabbitmq', stack: 'rabbitmq' }],
  [/\bminio\b/, { role: 'storage', subrole: 'minio', stack: 'minio' }],
  [/\bk[38]s-(master|server|control)\b/, { role: 'k3s', subrole: 'master', stack: 'k3s-control-plane' }],
  [/\bk[38]s-(worker|agent|node)\b/, { role: 'k3s', subrole: 'worker', stack: 'k3s-node' }],
  [/\bbackup\b/, { role: 'backup', subrole: 'backup', stack: 'restic' }],
];

function findRole(text: string): Role | undefined {
  const words = text.toLowerCase().replace(/\d+$/, '');
  return ROLES.find(([pattern]) => pattern.test(words))?.[1];
}

/** An inventory for the servers that have a private address. The labels `env`, `role` and `subrole` outweigh the name. */
export function proposeHosts(servers: readonly Pick<ServerResponse, 'name' | 'labels' | 'private_net'>[]): Host[] {
  const hosts = servers
    .toSorted((one, other) => one.name.localeCompare(other.name, 'en'))
    .flatMap(({ name: fullName, labels = {}, private_net: [network] }, index): Host[] => {
      if (network === undefined) return [];
      const name = fullName.replace(/\..*/, '');
      const role = findRole([labels.role, labels.subrole].filter(Boolean).join('-')) ?? findRole(name);
      const host = {
        name,
        env: labels.env ?? 'prod',
        publicIp: '',
        privateIp: network.ip,
        fqdn: name === fullName ? `${name}.${DEFAULT_PLATFORM.domain}` : fullName,
        user: 'root',
        pool: '',
        core: role === undefined ? 'non' : 'oui',
        notes: '',
        line: index + 2,
      };
      return [{ ...host, role: 'app', subrole: '', stack: '', ...role }];
    });
  const isFirstRedis = (host: Host) => host === hosts.find(({ role, env }) => role === 'redis' && env === host.env);
  return hosts.map((host) => (isFirstRedis(host) ? { ...host, subrole: 'master' } : host));
}
