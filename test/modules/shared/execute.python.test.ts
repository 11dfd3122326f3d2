import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

/** Runs Python statements beside the functions of system.py, and returns what they print. */
async function runInSystem(...statements: string[]): Promise<string> {
  const python = { 'system.py': ['def show():', ...statements].join('\n    ') };
  return (await runShell('run_python system.show', { needs: ['lib.sh', 'preflight.sh'], python })).output.trim();
}

describeWithPython()("a program that a host's Python runs", () => {
  it.each([
    ['obeys', ''],
    ['ignores', 'trap "" TERM;'],
  ])('times out together with what it has started, if it %s SIGTERM', async (_, prefix) => {
    // The child holds the only writing end of a pipe, so a read from the pipe only returns once the child has ended.
    const output = await runInSystem(
      'import select',
      'reader, writer = os.pipe()',
      `status = execute(["sh", "-c", f'${prefix} sleep 20 3>/proc/{os.getpid()}/fd/{writer} & wait'], seconds=1)[0]`,
      'os.close(writer)',
      'print(status, "ended" if select.select([reader], [], [], 5)[0] else "left behind")',
    );
    expect(output).toBe('124 ended');
  });

  it('gets no time limit if it asks systemd, so that a busy host does not seem to have no units', async () => {
    // This `timeout` expires at once, as any limit would on a host that is busy enough.
    const output = await runInSystem(
      'import pathlib, tempfile',
      'tools = tempfile.TemporaryDirectory()',
      'scripts = {pathlib.Path(tools.name, "timeout"): "exit 124", pathlib.Path(tools.name, "systemctl"): "echo Id=a"}',
      'for path, line in scripts.items(): path.write_text(f"#!/bin/sh\\n{line}"); path.chmod(0o700)',
      'os.environ["PATH"] = tools.name',
      'print(show_unit("a", "Id")["Id"])',
    );
    expect(output).toBe('a');
  });

  it('has the status 127 if it is missing, with or without a time limit', async () => {
    const statuses = 'print([execute(["no-such-program"], seconds=limit)[0] for limit in (1, None)])';
    expect(await runInSystem(statuses)).toBe('[127, 127]');
  });
});
