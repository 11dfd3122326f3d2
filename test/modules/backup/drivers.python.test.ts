import { expect, it } from '@jest/globals';
import { listSources } from '../../../src/modules/backup/sources.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, runShell } from '../shell.ts';
import { inventory } from './store.ts';

const PROGRAM = `import jobs, script, store
def main(kind, *functions):
    driver = jobs.find_driver(store.Source(kind, kind, []))
    script.fact("missing", [name for name in functions if not callable(getattr(driver, name, None))])`;

const FUNCTIONS = ['back_up', 'test_restore', 'describe', 'plan_restore', 'keep_copy', 'serve_copy'];

const streamsByKind = new Map(listSources(MODULES, inventory).map(({ kind, stream }) => [kind, stream]));

describeWithPython()('the files that `deploy backup` installs', () => {
  it.each([...streamsByKind])('have a complete driver for %s', async (kind, stream) => {
    const { facts, output } = await runShell('PYTHON_FILES[case.py]=$PROGRAM; run_python case.main "$@"', {
      needs: listNeeds('backup/deploy-host.sh').filter((name) => /\/python\.sh$|\.py$/.test(name)),
      inputs: { PROGRAM },
      args: [kind, ...FUNCTIONS, ...(stream === undefined ? [] : ['stream', 'keep_up'])],
    });
    expect(facts.missing ?? output).toBe('[]');
  });
});
