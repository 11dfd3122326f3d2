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

  it('names a branch that is missing', async () => {
    const other = openRepository({ url: origin.url, branch: 'master', path: '.' });
    await expect(other.fetch()).rejects.toThrow(`Can't read the branch master of ${origin.url}`);
  });
});
