import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, loadFunctions, runShell } from '../shell.ts';

const SCRIPT = 'redis/status-server.sh';

describeWithPython()('the status of a stopped Redis in a container', () => {
  it('says that it is installed, although Docker is down', async () => {
    const body = `${loadFunctions(SCRIPT)}
      find_listener() { false; }
      adopted_service() { echo docker redis; }
      inspect_container() { false; }
      report_service_volumes() { :; }
      STATE['redis']=stopped
      report_data`;
    const { exitCode, facts } = await runShell(body, { module: 'redis', needs: listNeeds(SCRIPT) });
    expect([exitCode, facts['redis.installed']]).toEqual([0, 'yes']);
  });
});
