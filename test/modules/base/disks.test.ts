import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { loadFunctions, runShell } from '../shell.ts';

/** Runs functions of the status script with this text in /etc/fstab. */
function run(fstab: string, body: string) {
  const host = 'IN_CONTAINER=yes; scratch_directory; FSTAB=$SCRATCH_DIRECTORY/fstab; printf %s "$1" >"$FSTAB"';
  const needs = ['lib.sh', 'system.sh', 'preflight.sh', 'base/host.sh', 'base/docker.sh'];
  return runShell(`${loadFunctions('base/status-host.sh')}\n${host}\n${body}`, { mode: 'read', needs, args: [fstab] });
}

/** The facts about a host with its root at 20% and one more file system, which is full. */
async function factsWith(type: string, point: string, options: string, fstab = '') {
  const programs = `def execute(command):
    if command[0] == "findmnt":
        return 0, r"${point.replace(' ', '\\x20')} ${type} ${options}", ""
    other = "" if "--exclude-type=${type}" in command else "${type} 100% 100% ${point}"
    return 0, f"Type Use% IUse% Mounted on\\next4 20% 20% /\\n{other}", ""
def find_volumes(path): return []`;
  const python = { 'disks.py': programs, 'volumes.py': `def read_text(path): return ${JSON.stringify(fstab)}` };
  const needs = ['lib.sh', 'python.sh', 'base/disks.py'];
  return (await runShell('run_python disks.report /var/lib/docker', { mode: 'read', needs, python })).facts;
}

describeWithPython()('the disks of a host', () => {
  it('comments out exactly the lines that it counts as swap', async () => {
    const others = ['# swap was on /dev/sda2', ' #/old none swap sw 0 0', '', '/dev/swap /swap ext4 defaults 0 2'];
    const swaps = [
      '  /swapfile none swap sw 0 0',
      '\tUUID=2\tnone\tswap\tsw',
      '/a swap swap\r',
      '/b none swap sw # 2G',
    ];
    const fstab = [...others, ...swaps].join('\n');
    expect((await run(fstab, 'report_swap')).facts['swap.fstab']).toBe('4');
    const { output } = await run(fstab, 'without_swap');
    expect(output.split('\n')).toEqual([...others, ...swaps.map((line) => `# keybuzz: ${line}`)]);
    expect((await run(output, 'report_swap')).facts['swap.fstab']).toBe('0');
  });

  it.each(['iso9660', 'udf', 'squashfs', 'fuse.snapfuse', 'fuse.squashfuse', 'erofs'])('ignores %s', async (type) => {
    const facts = await factsWith(type, '/media/cdrom', 'ro ro', '/dev/sr0 /media/cdrom udf,iso9660 user,noauto 0 0');
    expect(facts).toEqual({ disk: '20 /', 'disk.inodes': '20 /' });
  });

  it.each(['', '/dev/sdb1 /archive ext4 ro 0 2'])('ignores a disk that is read-only on purpose: %j', async (fstab) => {
    expect(await factsWith('ext4', '/archive', 'ro ro', fstab)).toEqual({ disk: '20 /', 'disk.inodes': '20 /' });
  });

  it.each([
    ['/my data', 'rw rw'],
    ['/runner', 'rw rw'],
    ['/bound', 'ro rw'],
  ])('reports that %s (%s) is full', async (point, options) => {
    expect((await factsWith('ext4', point, options)).disk).toBe(`100 ${point}`);
  });

  it.each(['/', '/my data'])('reports that %s became read-only', async (point) => {
    const facts = await factsWith('ext4', point, 'rw ro', '/dev/sdb1 /my\\040data/ ext4 errors=remount-ro 0 2');
    expect(facts['disk.read-only']).toBe(point);
  });
});
