import { readFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { TestEnvironment } from 'jest-environment-node';

/** What a test file must not leave behind, by the names of `process.getActiveResourcesInfo()`. */
const LEAKS = new Set(['TCPSocketWrap', 'TCPServerWrap', 'ProcessWrap', 'PipeServerWrap', 'UDPWrap']);

/** Sockets that the last test closed are gone after this time, even on a slow machine. */
const GRACE_MS = 3_000;

const leaked = () => process.getActiveResourcesInfo().filter((name) => LEAKS.has(name));

/** Command lines of a process's children, on Linux. */
function listChildren(pid) {
  try {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ').filter(Boolean);
    return children.map((child) => readFileSync(`/proc/${child}/cmdline`, 'utf8').replaceAll('\0', ' '));
  } catch {
    return [];
  }
}

/** Fails a file that leaves a connection, server or child process open. In a jest worker, nothing else would notice. */
export default class LeakEnvironment extends TestEnvironment {
  #before = leaked().length;

  async teardown() {
    await super.teardown();
    const deadline = performance.now() + GRACE_MS;
    while (leaked().length > this.#before && performance.now() < deadline) await delay(10);
    if (leaked().length > this.#before) {
      throw new Error(`This test file leaves open: ${leaked().join(', ')}\n${listChildren(process.pid).join('\n')}`);
    }
  }
}
