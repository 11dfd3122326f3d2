import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { withLock } from './lock.ts';
import { must } from './process.ts';
import { codeDir, DEBIAN, type FleetSettings } from './settings.ts';

/** What hosts boot from: a root directory (the overlays' lower layer) and an apt repository, both read-only. */
export interface Image {
  readonly base: string;
  readonly repo: string;
}

const PACKAGES_FILE = join(codeDir, 'packages', `${DEBIAN.codename}.txt`);

function readContents(dir: string): string[] {
  return readdirSync(dir, { withFileTypes: true })
    .sort((a, b) => a.name.localeCompare(b.name, 'en'))
    .flatMap((entry) => {
      const path = join(dir, entry.name);
      if (entry.isDirectory()) return readContents(path);
      return [path.slice(codeDir.length), entry.isSymbolicLink() ? readlinkSync(path) : readFileSync(path, 'utf8')];
    });
}

function hashParts(parts: readonly string[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 12);
}

/** Adds the image of test containers to the repository, unless it is there. */
export async function ensureContainerImage(settings: FleetSettings): Promise<void> {
  const { base, repo } = await ensureImage(settings, () => undefined);
  await withLock(join(settings.cacheDir, 'containers.lock'), async () => {
    if (existsSync(join(repo, 'containers'))) return;
    await must(['unshare', '--mount', '--net', join(codeDir, 'container-image.sh'), base, repo, PACKAGES_FILE]);
  });
}

/** Returns the image, and builds what isn't cached. The cache key is a hash of everything that goes into it. */
export async function ensureImage(settings: FleetSettings, progress: (text: string) => void): Promise<Image> {
  const script = join(codeDir, 'image.sh');
  const list = readFileSync(PACKAGES_FILE, 'utf8');
  const sets = list.split('\n').filter((line) => /^[a-z]/.test(line));
  const inImage = sets.filter((line) => /^(?:base|libraries):/.test(line));
  const packages = inImage.map((line) => line.slice(line.indexOf(':') + 1).trim()).join(' ');
  const recipe = readFileSync(script, 'utf8');
  const baseKey = hashParts([
    recipe,
    DEBIAN.codename,
    packages,
    settings.mirror,
    ...readContents(join(codeDir, 'root')),
  ]);
  const base = join(settings.cacheDir, `base-${baseKey}`);
  const repo = join(
    settings.cacheDir,
    `repo-${baseKey}-${hashParts([...sets, ...readContents(join(codeDir, 'fakes'))])}`,
  );
  mkdirSync(settings.cacheDir, { recursive: true });
  await withLock(join(settings.cacheDir, 'lock'), async () => {
    if (!existsSync(base)) {
      progress('image: making a Debian root directory (once)');
      await must([script, DEBIAN.codename, 'base', base, settings.mirror, packages]);
    }
    if (!existsSync(repo)) {
      progress('image: downloading the packages that modules install (once)');
      await must([script, DEBIAN.codename, 'repo', repo, settings.mirror, base, PACKAGES_FILE]);
    }
  });
  return { base, repo };
}
