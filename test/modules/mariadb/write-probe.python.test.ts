import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

/** Each argument is a node: the numbers that it has, or `down`. */
const COUNT = `
from driver import Driver
from script import fact
class FakeDriver(Driver):
    def ask_node(self, address, statements):
        if address == "down": raise ConnectionRefusedError()
        return [("one", int(number)) for number in address.split()]
def main(*nodes):
    fact("kept", sorted(FakeDriver("token", {}, dict(enumerate(nodes)), {"endpoints": "nodes"}).kept("one", {1, 2, 3})))
`;

describeWithPython('pymysql')('the test writes that MariaDB has kept', () => {
  const count = (...nodes: string[]) =>
    runShell('PYTHON_FILES[count.py]=$1; run_python count.main "${@:2}"', {
      needs: ['lib.sh', 'python.sh', 'mariadb/driver.py'],
      args: [COUNT, ...nodes],
    });

  it('are those that every responding node has', async () => {
    expect((await count('1 2 3', 'down', '1 3')).facts).toEqual({ kept: '[1, 3]' });
  });

  it('are unknown when no node responds', async () => {
    const { exitCode, output } = await count('down', 'down');
    expect([exitCode, output]).toEqual([1, expect.stringContaining('no node responds')]);
  });
});
