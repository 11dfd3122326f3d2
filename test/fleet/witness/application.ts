import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import type { Fleet } from '../host/fleet.ts';
import { chooseHosts } from '../host/inventory.ts';
import type { Address, Application } from './record.ts';

/** The modules that applications write to. */
export const WITNESSED = ['redis', 'postgresql', 'mariadb', 'proxysql', 'rabbitmq', 'minio'] as const;

export type WitnessedModule = (typeof WITNESSED)[number];

/** Hosts on which a module runs, and the directory with its credentials. */
export interface Platform {
  fleet: Pick<Fleet, 'exec'>;
  credentialsDirectory: string;
}

const HAPROXY = ['haproxy-01', 'haproxy-02'];

const listAddresses = (hosts: readonly string[], port: number): Address[] =>
  chooseHosts({ hosts }).map(({ address }) => ({ host: address, port }));

/**
 * The settings that an operator would give an application of a deployed or adopted module. Test hosts have no load
 * balancer, so the addresses are those of its targets.
 */
export async function describeApplication(platform: Platform, module: WitnessedModule): Promise<Application> {
  const file = join(platform.credentialsDirectory, `${module === 'proxysql' ? 'mariadb' : module}.env`);
  const values = parseEnv(await readFile(file, 'utf8')) as Record<string, string | undefined>;
  const login = (name: string) => ({
    user: values.APP_USER ?? name,
    password: values.APP_PASSWORD ?? '',
    database: values.APP_DATABASE ?? name,
  });
  switch (module) {
    case 'redis': {
      const password = values.REDIS_PASSWORD ?? '';
      return { service: 'redis', addresses: listAddresses(HAPROXY, 6379), user: '', password, database: '' };
    }
    case 'postgresql': {
      const hasPooler = (await platform.fleet.exec('haproxy-01', 'ss -Hltn sport = :6432')).stdout !== '';
      const addresses = [...listAddresses(HAPROXY, 5432), ...(hasPooler ? listAddresses(HAPROXY, 6432) : [])];
      return { service: 'postgresql', addresses, ...login('keybuzz') };
    }
    case 'mariadb': {
      const addresses = listAddresses(['maria-01', 'maria-02', 'maria-03'], 3306);
      return { service: 'mariadb', addresses, ...login('erpnext') };
    }
    case 'proxysql':
      return {
        service: 'mariadb',
        addresses: listAddresses(['proxysql-01', 'proxysql-02'], 3306),
        ...login('erpnext'),
      };
    case 'rabbitmq': {
      const { ADOPTED_USER: user, ADOPTED_VHOST: database = '/' } = values;
      const adopted = user === undefined ? {} : { user, database };
      return { service: 'rabbitmq', addresses: listAddresses(HAPROXY, 5672), ...login('keybuzz'), ...adopted };
    }
    case 'minio': {
      const { ROOT_USER = '', ADOPTED_USER: user = ROOT_USER, ROOT_PASSWORD: password = '' } = values;
      const addresses = listAddresses(['minio-01', 'minio-02', 'minio-03'], 9000);
      return { service: 'minio', addresses, user, password, database: '' };
    }
  }
}
