import { expect, it } from '@jest/globals';
import { ADOPTED, DEPLOYED } from '../faults/targets.ts';
import { shell } from '../shell.ts';
import { listMade, rollWitnessed } from './results.ts';

it.each([
  ...[DEPLOYED.postgresql, DEPLOYED.mariadb, DEPLOYED.rabbitmq, DEPLOYED.minio].map((one) => ({
    ...one,
    how: 'deployed',
  })),
  { ...ADOPTED.postgresql, how: 'adopted' },
])('restarts each node of the $how $name once, and loses no write', async (target) => {
  const { name, servers, service, preparation = 'true' } = target;
  const { real, build } = await target.open();
  try {
    await Promise.all(Object.keys(servers).map((host) => shell(real.fleet, host, preparation)));
    await build();
    // After any failover, the running fleet's PgBouncer waits 15 s before it reconnects.
    const pauseSecondsMax = target.how === 'adopted' ? 20 : 10;
    const made = listMade(await rollWitnessed(real, name, `restart ${name}`, pauseSecondsMax));
    expect(made.filter((change) => change === `service ${service} restart`)).toHaveLength(3);
    expect(made.filter((change) => change.startsWith('primary'))).toHaveLength(name === 'postgresql' ? 1 : 0);
  } finally {
    await real.close();
  }
});
