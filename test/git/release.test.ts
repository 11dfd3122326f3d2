import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { openRepository, type Repository } from '../../src/git/repository.ts';
import type { RunState } from '../../src/jobs/run/state.ts';
import { commitImage, formatGitInput, type GitStep } from '../../src/modules/apps/commit-step.ts';
import type { WorkerContext } from '../../src/jobs/steps/worker-context.ts';
import { stub } from '../helpers/stub.ts';
import { manifest } from './contents.ts';
import { openOrigin, type Origin } from './origin.ts';

const [OLD, NEW] = ['registry.test/api:1.8', 'registry.test/api:1.9'];
const FILE = 'k8s/base/api.yaml';

/** The parts of an approved run that its commits depend on. */
const STATE = stub<RunState>({
  runId: 'run-1',
  person: { name: 'Olga' },
  plan: { verb: 'release' },
  steps: [],
  preview: {
    release: {
      app: 'shop/api',
      container: 'web',
      applier: 'Argo CD',
      namesakes: [],
      from: OLD,
      to: NEW,
      fallback: OLD,
      git: { file: FILE, hash: '', current: OLD, fallback: OLD },
    },
  },
});

const COMMIT: GitStep = {
  kind: 'git',
  id: 'commit',
  title: 'Commit',
  risk: 'disruptive',
  places: ['git'],
  targets: [],
  onlyChanged: false,
};
const REVERT: GitStep = { ...COMMIT, id: 'revert', undoes: 'commit' };

describe('the commits of a release', () => {
  let origin: Origin;
  let git: Repository;

  beforeEach(() => {
    origin = openOrigin();
    origin.push(FILE, manifest());
    origin.push('k8s/base/kustomization.yaml', 'resources: [api.yaml]');
    git = openRepository({ url: origin.url, branch: 'main', path: 'k8s' });
  });

  afterEach(async () => {
    await git.close();
    origin.close();
  });

  const commit = (step: GitStep) => commitImage({ git } as WorkerContext, STATE, step);
  const share = () => origin.push('prod/Kustomization', '{ resources: [../k8s/base], namePrefix: prod- }');

  it('change the image, and change it back', async () => {
    await commit(COMMIT);
    expect(origin.read(FILE)).toBe(manifest({ image: NEW }));
    await commit(REVERT);
    expect(origin.read(FILE)).toBe(manifest());
  });

  it('are refused when an overlay outside of apps.git.path has begun to use the file since the plan', async () => {
    await git.fetch();
    share();
    await expect(commit(COMMIT)).rejects.toThrow('it is used by prod/Kustomization');
    expect(origin.read(FILE)).toBe(manifest());
  });

  it('do not revert a file that an overlay has begun to use during the release', async () => {
    await commit(COMMIT);
    share();
    await expect(commit(REVERT)).rejects.toThrow('it is used by prod/Kustomization');
  });

  it('are refused when an Application outside of apps.git.path deploys the file again', async () => {
    const application = 'kind: Application\nspec: { source: { path: k8s/base } }\n';
    origin.push('argo/apps.yml', `${application}---\n${application}`);
    await expect(commit(COMMIT)).rejects.toThrow('in argo/apps.yml');
  });

  it('are refused when the values of a chart outside of apps.git.path name the folder', async () => {
    origin.push('argo/values.yaml', `prod: { repoURL: ${origin.url}, path: k8s/base }`);
    await expect(commit(COMMIT)).rejects.toThrow('it is used by argo/values.yaml');
  });

  it('are refused when a symbolic link leads to the file', async () => {
    origin.pushEntry('120000', 'prod', 'k8s/base');
    await expect(commit(COMMIT)).rejects.toThrow('may change more than shop/api');
  });

  it('are refused when the image has moved to another file than the plan shows', async () => {
    origin.push(FILE, '');
    origin.push('k8s/other.yaml', manifest());
    await expect(commit(COMMIT)).rejects.toThrow('Someone else has changed k8s/other.yaml since the plan.');
  });

  it('are the history of a rollback, without forged ones that lead to another repository or to no image', async () => {
    await commit(COMMIT);
    for (const from of ['evil.test/api:1.8', 'registry.test/api:"1.8"']) {
      const message = `Forged\n\nKeyBuzz-Run: run-2\nKeyBuzz-Release: shop/api web ${from} ${NEW}`;
      await git.commit(() => ({ file: FILE, text: from, message }));
    }
    expect(JSON.parse(formatGitInput(await git.fetch()))).toEqual({
      history: [{ app: 'shop/api', container: 'web', from: OLD, to: NEW }],
    });
  });
});
