import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, loadFunctions, runShell } from '../shell.ts';
import { fakeHost } from './fake-host.ts';

describeWithPython()('the reboot of a node in a container', () => {
  /** Plans it. Docker reports this for `--rm`, and the container runs this command. */
  function planReboot(isAutoRemoved: boolean, command: string) {
    const body = `${loadFunctions('shared/leave-server.sh')}
      node_serves() { false; }
      main`;
    const inputs = {
      MODULE: 'mariadb',
      HOST: 'maria-01',
      NODE: 'maria-01',
      DATABASE: 'shop',
      RESTARTED_SERVICE: '',
      ADDRESS: '10.0.0.170',
      SERVER_ADDRESSES: ['10.0.0.170'],
    };
    const id = 'a'.repeat(64);
    const container = { Name: '/mariadb', Args: command.split(' '), HostConfig: { AutoRemove: isAutoRemoved } };
    const python = fakeHost({
      listeners: [[3306, 'mariadbd', 4711]],
      processes: { 4711: [`/system.slice/docker-${id}.scope`] },
      containers: { [id]: container, mariadb: container },
    });
    const needs = listNeeds('mariadb/leave-server.sh');
    return runShell(body, { mode: 'check', module: 'mariadb', needs, inputs, python });
  }

  it('is refused if it would delete the container', async () => {
    expect((await planReboot(true, 'mariadbd')).facts.reason).toContain('would delete it');
  });

  it('is refused if the node would bootstrap a cluster of its own', async () => {
    expect((await planReboot(false, 'mariadbd --wsrep-new-cluster')).facts.reason).toContain('could split');
  });

  it('is allowed otherwise', async () => {
    expect(await planReboot(false, 'mariadbd')).toMatchObject({ exitCode: 0, output: '' });
  });
});
