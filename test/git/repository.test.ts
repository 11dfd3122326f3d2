import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { openRepository, type Repository } from '../../src/git/repository.ts';
import { openOrigin, type Origin } from './origin.ts';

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
    const text = '#'.repeat(33e6);
    origin.push('elsewhere/large.yaml', text);
    await repository.fetch();
    origin.push('k8s/large.yaml', text);
    const error: unknown = await repository.fetch().catch((error: unknown) => error);
    expect(error).toMatchObject({ code: 'KEYBUZZ_GIT_TOO_LARGE' });
    // A check doesn't read that commit again.
    await expect(repository.peek()).rejects.toBe(error);
    origin.push('k8s/large.yaml', 'small');
    expect((await repository.fetch()).files.size).toBe(2);
  });

  it('names a branch that is missing', async () => {
    const other = openRepository({ url: origin.url, branch: 'master', path: '.' });
    await expect(other.fetch()).rejects.toThrow(`Can't read the branch master of ${origin.url}`);
  });
});
