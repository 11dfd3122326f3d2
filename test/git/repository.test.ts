import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { LIMITS } from '../../src/git/program.ts';
import { openRepository, type Repository } from '../../src/git/repository.ts';
import { openOrigin, type Origin } from './origin.ts';

const SECONDS = LIMITS.seconds;
const EDIT = { file: 'k8s/api.yaml', text: 'new', message: 'Release' };

describe('a Git repository', () => {
  let origin: Origin;
  let repository: Repository;

  beforeEach(() => {
    origin = openOrigin();
    origin.push('k8s/api.yaml', 'old');
    repository = openRepository({ url: origin.url, branch: 'main', path: 'k8s' });
  });

  afterEach(async () => {
    LIMITS.seconds = SECONDS;
    await repository.close();
    origin.close();
  });

  it('starts again from the new head when somebody pushes just before it', async () => {
    let tries = 0;
    await repository.commit(() => {
      tries += 1;
      if (tries === 1) origin.push('other.yaml', 'theirs');
      return EDIT;
    });
    expect(origin.log(2)).toEqual(['Release', 'Edit other.yaml']);
    expect([...(await repository.fetch()).files]).toEqual([['k8s/api.yaml', 'new']]);
  });

  it('quotes the server that refuses a push, and never pushes that commit later', async () => {
    origin.protect();
    await expect(repository.commit(() => EDIT)).rejects.toThrow('The push to main was refused: main is protected.');
    origin.unprotect();
    await repository.commit(() => ({ ...EDIT, text: 'newer', message: 'Second' }));
    expect(origin.log(2)).toEqual(['Second', 'Edit k8s/api.yaml']);
  });

  it('reads past a submodule that is named like a manifest', async () => {
    origin.pushEntry('160000', 'k8s/module.yaml', '1'.repeat(40));
    expect([...(await repository.fetch()).files.keys()]).toEqual(['k8s/api.yaml']);
  });

  it('commits the bytes that it is given, whatever .gitattributes asks for', async () => {
    origin.push('.gitattributes', '*.yaml text eol=lf');
    await repository.commit(() => ({ ...EDIT, text: 'one\r\ntwo\r\n' }));
    expect(origin.read(EDIT.file)).toBe('one\r\ntwo\r\n');
  });

  it('refuses a commit whose manifests are too large, and reads the next one', async () => {
    const text = '#'.repeat(17e6);
    origin.push('elsewhere/large.yaml', text);
    origin.push('k8s/first.yaml', text);
    await repository.fetch();
    origin.push('k8s/large.yaml', text);
    const error: unknown = await repository.fetch().catch((error: unknown) => error);
    expect(error).toMatchObject({ code: 'KEYBUZZ_GIT_TOO_LARGE' });
    // A check doesn't read that commit again.
    await expect(repository.peek()).rejects.toBe(error);
    origin.push('k8s/large.yaml', 'small');
    expect((await repository.fetch()).files.size).toBe(3);
  });

  it('refuses a huge YAML file outside of apps.git.path by its size, and ignores other huge files', async () => {
    const text = '#'.repeat(33e6);
    origin.push('elsewhere/large.bin', text);
    await repository.fetch();
    origin.push('elsewhere/large.yaml', text);
    await expect(repository.fetch()).rejects.toThrow('elsewhere/large.yaml is larger than 32 MB');
  });

  it('does not read a commit again for a check when Git has run out of time on it', async () => {
    origin.addCommit('Add a trillion empty folders', 12);
    LIMITS.seconds = 3;
    const error: unknown = await repository.fetch().catch((error: unknown) => error);
    await expect(repository.peek()).rejects.toBe(error);
    expect(error).toMatchObject({ message: expect.stringContaining('git ls-tree took more than 3 s') });
  });

  it('skips a huge commit message, and reads the others with the newest first', async () => {
    const [older, newer] = ['Older\n\nKeyBuzz-Run: 1\n', 'Newer\n\nKeyBuzz-Run: 2\n'];
    origin.addCommit(`Forged\n\nKeyBuzz-Run: ${'x'.repeat(33e6)}`);
    expect((await repository.fetch()).messages).toEqual([]);
    origin.addCommit(older);
    origin.addCommit(newer);
    expect((await repository.fetch()).messages).toEqual([newer, older]);
  });

  it('names a branch that is missing', async () => {
    const other = openRepository({ url: origin.url, branch: 'master', path: '.' });
    await expect(other.fetch()).rejects.toThrow(`Can't read the branch master of ${origin.url}`);
  });
});
