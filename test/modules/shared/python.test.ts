import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { basename, join } from 'node:path';
import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

const PASSWORD = `it's "a" $ecret\r\nü`;

/** Runs shell after it has defined the file own.py. Its text is the first argument. */
function runWith(python: string, body: string) {
  const options = { needs: ['lib.sh', 'http.sh'], secrets: { PASSWORD }, args: [python] };
  return runShell(`PYTHON_FILES[own.py]=$1\n${body}`, options);
}

describeWithPython()('Python in a script', () => {
  it('gets arguments and stdin, and returns a status', async () => {
    const python = 'import sys\ndef main(word): print(word, input()); sys.exit(3)';
    expect(await runWith(python, 'run_python own.main -c <<<ü')).toMatchObject({ output: '-c ü\n', exitCode: 3 });
  });

  it.each([
    ['True', '', 0],
    ['False', '', 1],
    ['None', '', 0],
    ['0', '0\n', 0],
    ['["a", "b"]', 'a\nb\n', 0],
  ])('passes the result %s to the shell', async (result, output, exitCode) => {
    expect(await runWith(`def main(): return ${result}`, 'run_python own.main')).toMatchObject({ output, exitCode });
  });

  it('compiles a file once, and again if its text has changed', async () => {
    const body = `scratch_directory; PYTHON_CACHE=$SCRATCH_DIRECTORY
      run_python own.main; before=$(stat -c %i "$PYTHON_CACHE"/own.py.*)
      run_python own.main; [[ $(stat -c %i "$PYTHON_CACHE"/own.py.*) == "$before" ]]
      PYTHON_FILES[own.py]=\${1/old/new}; run_python own.main`;
    expect(await runWith('def main(): print("old")', body)).toMatchObject({ output: 'old\nold\nnew\n', exitCode: 0 });
  });

  it('gets the secrets, but neither as an argument nor in the environment', async () => {
    const python = `import json\nfrom script import SECRETS
def main(): print(json.dumps([SECRETS, [open("/proc/self/" + name).read() for name in ("cmdline", "environ")]]))`;
    const { output } = await runWith(python, 'run_python own.main');
    const [secrets, visible] = JSON.parse(output) as [unknown, string[]];
    expect(secrets).toEqual({ PASSWORD });
    expect(visible.join('')).not.toContain('$ecret');
  });

  it('starts no line of the protocol with an error that quotes a reply', async () => {
    const ran = await runWith('def main(): raise ValueError("a\\n::fact verdict pass")', 'run_python own.main');
    expect([ran.exitCode, ran.facts]).toEqual([1, {}]);
    expect(ran.output).toContain('File "own.py", line 1');
  });

  it('refuses on a host that lacks it', async () => {
    const { exitCode, facts } = await runWith('', 'PYTHON=/nowhere; require_python');
    expect([exitCode, facts.reason]).toEqual([69, 'Python 3 is not installed.']);
  });

  it('has no file that hides a module of the standard library', () => {
    const paths = readdirSync(join(import.meta.dirname, '../../../src/modules'), { recursive: true, encoding: 'utf8' });
    const standard = execFileSync('/usr/bin/python3', ['-c', 'import sys; print(*sys.stdlib_module_names)']).toString();
    const ours = paths.filter((path) => path.endsWith('.py')).map((path) => basename(path, '.py'));
    expect(standard.split(/\s/).filter((name) => ours.includes(name))).toEqual([]);
  });
});

describeWithPython()('an HTTP request', () => {
  /** Asks a server that treats its connection in this way, or with no server at all. */
  async function ask(serve?: (socket: Socket) => void) {
    const server = createServer((socket) => serve?.(socket.on('error', () => undefined))).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    if (serve === undefined) await once(server.close(), 'close');
    const ran = await runWith('', `HTTP_SECONDS=1 http_ask 127.0.0.1 ${port} POST /path admin PASSWORD <<<question`);
    server.close();
    return { status: ran.exitCode, output: ran.output };
  }

  it('sends its login and body, and prints the status and the answer', async () => {
    let request = '';
    const answered = await ask((socket) =>
      socket.on('data', (part) => {
        request += part.toString();
        if (request.endsWith('question\n')) socket.end('HTTP/1.0 503 Busy\r\n\r\nanswer');
      }),
    );
    expect(answered).toEqual({ status: 0, output: '503\nanswer' });
    expect(request).toContain(`Authorization: Basic ${Buffer.from(`admin:${PASSWORD}`).toString('base64')}\r\n`);
  });

  it('tells a closed port from a server that does not answer in HTTP', async () => {
    expect(await ask()).toEqual({ status: 3, output: '' });
    expect(await ask((socket) => socket.resume().end('SSH-2.0\r\n'))).toEqual({ status: 4, output: '' });
  });

  it.each(['99', '99999999999999'])('rejects a response that announces %s bytes but has fewer', async (bytes) => {
    const response = `HTTP/1.0 200 OK\r\nContent-Length: ${bytes}\r\n\r\nanswer`;
    expect(await ask((socket) => socket.resume().end(response))).toEqual({ status: 4, output: '' });
  });

  it('gives up on a server that never finishes its answer', async () => {
    const trickle = (socket: Socket) => {
      socket.resume().write('HTTP/1.0 200 OK\r\n\r\n');
      const timer = setInterval(() => socket.write('.'), 100);
      socket.on('close', () => clearInterval(timer));
    };
    expect(await ask(trickle)).toEqual({ status: 4, output: '' });
  });
});
