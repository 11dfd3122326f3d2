import { realpathSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, loadFunctions, runShell } from '../shell.ts';
import { INPUTS, SECRETS } from './server.ts';

const SCRIPT = 'minio/status-server.sh';

describeWithPython()('the status of MinIO in a container', () => {
  it("measures the host's directory that is mounted as its drive", async () => {
    const volume = realpathSync(import.meta.dirname);
    const info = { servers: [{ state: 'online', drives: [{ state: 'ok', endpoint: 'http://here:9000/export' }] }] };
    const body = `${loadFunctions(SCRIPT)}
      listens() { true; }
      find_listener() { RUNTIME=docker SERVICE=storage CONTAINER=storage; }
      container_mounts() { echo "/export $VOLUME"; }
      ask_minio_info() { S3_STATE=answers; echo "$INFO" >"$S3_DIRECTORY/answer"; }
      report_entry() { :; }
      report_service_volumes() { :; }
      report_data_disks() { fact measured "$*"; }
      main`;
    const { exitCode, facts } = await runShell(body, {
      module: 'minio',
      needs: listNeeds(SCRIPT),
      inputs: { ...INPUTS, SERVER_FQDNS: [], S3_HOST: 'localhost', VOLUME: volume, INFO: JSON.stringify(info) },
      secrets: SECRETS,
    });
    expect([exitCode, facts.measured]).toEqual([0, volume]);
  });
});
