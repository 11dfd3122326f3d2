import { cpus } from 'node:os';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import type { LiveDeployment } from '../../fleet/deployment.ts';
import { until } from '../../fleet/host/process.ts';
import { deployModule } from '../../fleet/operator.ts';
import { roll } from '../../fleet/update/results.ts';
import { describeApplication } from '../../fleet/witness/application.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { Bench } from '../bench.ts';
import { untilQuiet } from '../fanout/quiet.ts';
import { computeSpread, shown, type Figure } from '../stats.ts';
import { runPlaybook } from './ansible.ts';
import {
  delayBoots,
  HOSTS,
  installTools,
  makeOutdated,
  occupyBalancerAddress,
  openHosts,
  readExpectation,
  requireUpdated,
} from './hosts.ts';

/** With slow boots, an update may take this share of the playbook's time. Instant boots only measure the processors. */
const SHARE_MAX = 0.5;
/** An assumption about Hetzner's servers. The test hosts are containers, which have neither firmware nor a kernel to start. */
const BOOT_SECONDS = 30;
const CLUSTERS = [postgresql, redis, mariadb, proxysql];

async function untilHealthy(real: LiveDeployment): Promise<void> {
  for (const module of CLUSTERS) {
    const isHealthy = async () =>
      (await real.ask(module)).every(({ answer }) => answer === 'pass' || answer === 'warn') || undefined;
    await until(`a healthy ${module.name}`, 60_000, isHealthy, 1_000);
  }
}

/** Of the whole machine, including the hosts. */
const readCpuSeconds = () => cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0) / 1000;

/** Times an update of outdated hosts. Throws unless it does all of its work. */
async function measure(
  real: LiveDeployment,
  update: () => Promise<unknown>,
): Promise<{ seconds: number; cpuSeconds: number }> {
  await makeOutdated(real);
  const expectation = await readExpectation(real);
  await untilQuiet();
  const start = performance.now();
  const cpuBefore = readCpuSeconds();
  await update();
  const cpuSeconds = readCpuSeconds() - cpuBefore;
  const seconds = (performance.now() - start) / 1000;
  await requireUpdated(real, expectation);
  await untilHealthy(real);
  return { seconds, cpuSeconds };
}

/** Compares `update all` from Slack with a playbook that updates and reboots one host at a time. */
export const bench: Bench = {
  name: 'update',
  hosts: HOSTS,
  async run({ directory, progress }): Promise<Figure[]> {
    const real = await openHosts(directory);
    try {
      await installTools(real);
      await occupyBalancerAddress(real);
      for (const { name } of CLUSTERS) {
        progress(`deploys ${name}`);
        const outcome = describeOutcome(await deployModule(real, name));
        if (!outcome.startsWith('ok')) throw new Error(`deploy ${name}: ${outcome}`);
      }
      const { password } = await describeApplication(real, 'proxysql');
      const compare = async (boot: string, target?: number): Promise<Figure[]> => {
        const ours = await measure(real, () => roll(real, 'update all'));
        progress(`${boot}, keybuzz: ${shown(ours.seconds)} s`);
        const theirs = await measure(real, () => runPlaybook(directory, password));
        progress(`${boot}, ansible: ${shown(theirs.seconds)} s`);
        return [
          { what: `${boot}: keybuzz update all`, unit: 's', ...computeSpread([ours.seconds]) },
          { what: `${boot}: ansible-playbook, serial: 1`, unit: 's', ...computeSpread([theirs.seconds]) },
          {
            what: `${boot}: keybuzz / ansible-playbook`,
            unit: 'x',
            ...(target !== undefined && { target }),
            ...computeSpread([ours.seconds / theirs.seconds]),
          },
          { what: `${boot}: CPU time with keybuzz`, unit: 's', ...computeSpread([ours.cpuSeconds]) },
          { what: `${boot}: CPU time with ansible-playbook`, unit: 's', ...computeSpread([theirs.cpuSeconds]) },
        ];
      };
      const quick = await compare('instant boot');
      await delayBoots(real, BOOT_SECONDS);
      return [...quick, ...(await compare(`boot of ${BOOT_SECONDS} s`, SHARE_MAX))];
    } finally {
      await real.close();
    }
  },
};
