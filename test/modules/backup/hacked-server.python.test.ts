import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, runShell } from '../shell.ts';

/** Runs the lines of Python with an empty directory as `home`, and returns their facts. */
async function runPython(lines: string): Promise<Record<string, string>> {
  const PROGRAM = `import gzip, json, pathlib, tempfile, tracemalloc
import commands, off_site, pg_wal, scratch, store
from script import fact
def put(path, content=b""):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
def main():
    with tempfile.TemporaryDirectory() as directory:
        home = pathlib.Path(directory)
${lines.replaceAll(/^/gm, '        ')}`;
  const { facts, exitCode, output } = await runShell('PYTHON_FILES[case.py]=$PROGRAM; run_python case.main', {
    needs: listNeeds('backup/status-host.sh'),
    inputs: { PROGRAM },
  });
  if (exitCode !== 0) throw new Error(output);
  return facts;
}

describeWithPython()('the files of a hacked PostgreSQL server', () => {
  it('are unpacked no further than the size of a segment or a history', async () => {
    const facts = await runPython(`intact, bomb = "000000020000000000000001", "000000020000000000000002"
megabyte = gzip.compress(bytes(1 << 20))
put(home / "streaming" / intact, megabyte)
put(home / "streaming" / bomb, megabyte * 100)
put(home / "streaming/00000002.history", megabyte * 100)
tracemalloc.start()
archive = pg_wal.Archive(home, 1 << 20)
fact("sizes", [len(archive.history), len(archive.read_segment(bomb)), len(archive.read_segment(intact))])
fact("megabytes", tracemalloc.get_traced_memory()[1] >> 20)`);
    expect(facts.sizes).toBe('[0, 0, 1048576]');
    expect(Number(facts.megabytes)).toBeLessThan(10);
  });

  it('are refused if a scratch copy writes a huge log', async () => {
    const facts = await runPython(`put(home / "log", b"ready")
fact("small", scratch.read_output(home / "log"))
__import__("os").truncate(home / "log", 1 << 40)
try:
    scratch.read_output(home / "log")
except store.BackupError as error:
    fact("reason", error.reason)`);
    expect(facts).toEqual({ small: 'ready', reason: 'The scratch copy has written more than 128 MB to log.' });
  });

  it.each([0, -1, 2 ** 31])('are not read if the server claims segments of %d bytes', async (size) => {
    const facts = await runPython(`try:
    pg_wal.Archive(home, ${size})
except store.BackupError as error:
    fact("reason", error.reason)`);
    expect(facts.reason).toContain(String(size));
  });

  it.each([
    ['a directory that is named like a segment', 'put(hacked / "a"); put(hacked / "a.partial/b")'],
    [
      'directories that are nested too deeply',
      'put(hacked / "a"); __import__("sys").setrecursionlimit(200); put(hacked / ("d/" * 120) / "a")',
    ],
  ])('keep no other source out of the off-site copy with %s', async (_case, plant) => {
    const facts = await runPython(`volume = off_site.VOLUME = home / "volume"
off_site.VOLUME_ID, off_site.list_sources = volume / "sources/volume-id", list
put(volume / "pushed/other/config")
put(volume / "barman/other-1/base/1/data/PG_VERSION")
hacked = volume / "barman/hacked-db-1/streaming"
${plant}
(home / "copy").mkdir()
notes = off_site.OffSiteDriver().dump(store.Source("off-site", "off-site", []), home / "copy")
fact("contents", notes["contents"])
fact("skipped", " ".join(notes["skipped"]))`);
    expect(facts).toEqual({ contents: 'other', skipped: 'hacked-db' });
  });
});
