import { serveCommands } from '../../src/cli/serve-commands.ts';
import { loadWorkerConfig } from '../../src/config/index.ts';
import { createRedact } from '../../src/core/secret.ts';
import { getSshPort } from '../../src/inventory/index.ts';
import { STEP_KINDS } from '../../src/modules/step-kinds.ts';
import { startMonitoringWorker } from '../../src/monitoring/worker.ts';
import { openLog, runProcess, secretsIn } from '../../src/process/lifecycle.ts';
import { assembleChaos, chaos } from './hosts/module.ts';

// `keybuzz worker` with the chaos module instead of the real ones, and with shorter timeouts for hosts.

const config = loadWorkerConfig();
const log = openLog({ role: 'worker', level: config.logLevel, redact: createRedact(secretsIn(config)) });
const {
  redis: endpoint,
  redisPrefix: prefix,
  inventory,
  credentialsDirectory,
  leaseMs,
  sweepMs,
  ssh,
  monitor,
} = config;

// Blocks the event loop: no timers and callbacks run, while the kernel keeps receiving data from hosts and Redis.
const still = new Int32Array(new SharedArrayBuffer(4));
process.on('SIGUSR2', () => Atomics.wait(still, 0, 0, Number(process.env.KEYBUZZ_CHAOS_BLOCKED_MS ?? '0')));

const code = await runProcess({
  log,
  open: async () => {
    const worker = await startMonitoringWorker({
      endpoint,
      prefix,
      inventory,
      credentialsDirectory,
      leaseMs,
      sweepMs,
      monitor,
      modules: [chaos],
      stepKinds: STEP_KINDS,
      assemble: assembleChaos,
      ssh: {
        keyFile: ssh.key.kind === 'file' ? ssh.key.file : undefined,
        agentSocket: ssh.key.kind === 'agent' ? ssh.key.socket : undefined,
        port: getSshPort(inventory),
      },
      knownHostsFile: ssh.knownHostsFile,
      unreachableMs: 3000,
      warn: (what, err) => log.warn({ err }, what),
    });
    const stopServing = await serveCommands(config, log);
    return () => stopServing().then(worker.close);
  },
});
process.exit(code);
