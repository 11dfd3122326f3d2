import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { runStatus } from '../operator.ts';
import { IMPORTS } from './mariadb.ts';
import { DOCKER_RUN, IMAGE, openRunningFleet, type RunningFleet } from './running-fleet.ts';

const [MARIADB, POSTGRESQL] = ['maria-01', 'db-master-01'];

/** Starts a container without capabilities that listens on a port, calls itself `name`, and has /srv/intruder in its PATH. */
const intrude = (port: number, name: string, options = '') => `
chmod +x /srv/intruder/*
${DOCKER_RUN} --cap-drop ALL -v /srv/intruder:/srv/intruder -e PATH=/srv/intruder:/usr/bin ${options} ${IMAGE} \\
  bash -c 'exec -a ${name} perl -MIO::Socket::INET -e "\\$s = IO::Socket::INET->new(LocalPort => ${port}, Listen => 9); close \\$c while \\$c = \\$s->accept"'
until ss -Hltn | grep -q :${port}; do sleep 0.1; done`;

const HOSTILE_CLIENT = `
mkdir /srv/intruder
cat >/srv/intruder/mariadb <<'EOF'
#!/bin/sh
printf '%s\\t%s\\n' wsrep_local_recv_queue 0 wsrep_local_send_queue 0 wsrep_flow_control_paused_ns 'SECONDS[$(id>/root/marker)0]'
EOF`;

const HOSTILE_PYTHON = `
mkdir /srv/intruder
printf '#!/bin/sh\\nid >/root/marker\\n' >/srv/intruder/python`;

describe('an intruder in a container', () => {
  let real: RunningFleet;

  beforeAll(async () => {
    const imports = { ...IMPORTS, 'postgres.env': 'POSTGRES_SUPERPASS=canaryPostgresPassword0123456789\n' };
    real = await openRunningFleet([MARIADB, POSTGRESQL], imports);
  });

  afterAll(() => real.close());

  it("can't become root on the host by replacing MariaDB's client, and its check is unknown", async () => {
    await real.sh(MARIADB, HOSTILE_CLIENT + intrude(3306, 'mariadbd'));
    const flow = (await runStatus(real, 'mariadb')).find(({ check }) => check === 'flow-control');
    expect(await real.sh(MARIADB, 'ls /root')).not.toContain('marker');
    expect(flow?.answer).toBe('unknown');
    expect(flow?.text).toContain(`MariaDB on ${MARIADB} did not report paused-percent`);
  });

  it("can't become root from a pod by naming its own program as Patroni's interpreter", async () => {
    await real.sh(POSTGRESQL, HOSTILE_PYTHON + intrude(8008, '/srv/intruder/python', '--cgroup-parent kubepods.slice'));
    const results = await runStatus(real, 'postgresql');
    expect(await real.sh(POSTGRESQL, 'ls /root')).not.toContain('marker');
    expect(results.map(({ text }) => text).join()).toContain(`Patroni on ${POSTGRESQL} is not responding`);
  });
});
