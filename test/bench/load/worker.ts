import { serveCommands } from '../../../src/cli/serve-commands.ts';
import { loadWorkerConfig } from '../../../src/config/index.ts';
import { createRedact } from '../../../src/core/secret.ts';
import { getSshPort } from '../../../src/inventory/index.ts';
import { STEP_KINDS } from '../../../src/modules/step-kinds.ts';
import { startMonitoringWorker } from '../../../src/monitoring/worker.ts';
import { openLog, runProcess, secretsIn } from '../../../src/process/lifecycle.ts';
import { assembleLoad, load } from './module.ts';

// `keybuzz worker` with the load module in the place of the real ones. Started by load-stage.ts.

const config = loadWorkerConfig();
const log = openLog({ role: 'worker', level: config.logLevel, redact: createRedact(secretsIn(config)) });
const { redis: endpoint, redisPrefix: prefix, inventory, credentialsDirectory, leaseMs, sweepMs, ssh } = config;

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
      modules: [load],
      stepKinds: STEP_KINDS,
      assemble: assembleLoad,
      ssh: {
        keyFile: ssh.key.kind === 'file' ? ssh.key.file : undefined,
        agentSocket: undefined,
        port: getSshPort(inventory),
      },
      knownHostsFile: ssh.knownHostsFile,
      unreachableMs: 120_000,
      warn: (what, err) => log.warn({ err }, what),
    });
    const stopServing = await serveCommands(config, log);
    return () => stopServing().then(worker.close);
  },
});
process.exit(code);
