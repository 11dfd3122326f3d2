import { change } from '../backup.ts';
import { refuse, textInput, type Call, type ScriptResult, type SimulatedHost } from '../world.ts';

const DIRECTORY = '/var/lib/keybuzz/rabbitmq.restore';

const granted = new WeakSet<SimulatedHost>();

const isRunning = ({ host }: Call) => host.deployed.has('rabbitmq/deploy-server.sh') && !host.isKilled;
const onSeed = (call: Call, text: string) => (textInput(call, 'SEED') === call.host.name ? [text] : []);
const refuseStopped = ({ host }: Call) =>
  refuse(`RabbitMQ or its API is not running on ${host.name}.`, 'Repair or deploy rabbitmq, then try again.');

function grantAccess(call: Call): ScriptResult {
  if (!isRunning(call)) return refuseStopped(call);
  const changes = [
    ...onSeed(call, 'user keybuzz_backup an administrator'),
    'software rabbitmq-4.0 copied to the backup host, predicted',
  ];
  return change(call, granted.has(call.host) ? [] : changes, { onEnd: () => granted.add(call.host) });
}

function importDefinitions(call: Call): ScriptResult {
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  return change(call, ['definitions rabbitmq imported; newer ones and present users stay'], {
    lines: [800, `::fact kept-data ${DIRECTORY}/before-restore-${date}.json`],
  });
}

/** Simulates the scripts of RabbitMQ's backups and restores. */
export const RABBITMQ_BACKUP_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  'rabbitmq/backup-access.sh': grantAccess,
  'rabbitmq/restore-fetch.sh': (call) =>
    isRunning(call)
      ? change(call, onSeed(call, `directory ${DIRECTORY} filled from the backup host`))
      : refuseStopped(call),
  'rabbitmq/restore-import.sh': importDefinitions,
};
