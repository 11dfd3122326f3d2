import { realpathSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { fakeHost } from '../shared/fake-host.ts';
import { listNeeds, loadFunctions, runShell } from '../shell.ts';
import { INPUTS, SECRETS } from './server.ts';

const SCRIPT = 'minio/status-server.sh';
const ID = 'a'.repeat(64);

describeWithPython()('the status of MinIO in a container', () => {
  it("measures the host's directory that is mounted as its drive", async () => {
    const volume = realpathSync(import.meta.dirname);
    const info = { servers: [{ state: 'online', drives: [{ state: 'ok', endpoint: 'http://here:9000/export' }] }] };
    const body = `${loadFunctions(SCRIPT)}
      ask_minio_info() { S3_STATE=answers; echo "$INFO" >"$S3_DIRECTORY/answer"; }
      report_entry() { :; }
      main`;
    const { exitCode, facts } = await runShell(body, {
      module: 'minio',
      needs: listNeeds(SCRIPT),
      inputs: { ...INPUTS, SERVER_FQDNS: [], S3_HOST: 'localhost', INFO: JSON.stringify(info) },
      secrets: SECRETS,
      python: {
        ...fakeHost({
          listeners: [[9000, 'minio', 4711]],
          processes: { 4711: [`/system.slice/docker-${ID}.scope`] },
          containers: { [ID]: { Mounts: [{ Destination: '/export', Source: volume }] } },
        }),
        'volumes.py': 'def report_service_disks(service, *drives): fact("measured", " ".join(drives))',
      },
    });
    expect([exitCode, facts.measured]).toEqual([0, volume]);
  });
});
