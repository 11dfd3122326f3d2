import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { stringify } from 'yaml';
import { openOrigin, type Origin } from '../../git/origin.ts';
import { hasStopped } from '../../helpers/slack/runs.ts';
import { itLong } from '../../long/options.ts';
import { runStatus } from '../operator.ts';
import { quoted } from '../shell.ts';
import { BAD_RELEASES, CRASH, expectMissingTag, expectRollback, startRollout, untilImage } from './bad-releases.ts';
import { buildApp, IMAGE, PRIVATE, type Shape } from './manifests.ts';
import type { Shop } from './shop.ts';

const fileOf = (name: string): string => `k8s/${name}.yaml`;

const toYaml = (objects: object[]): string =>
  objects.map((object) => `# Kept by hand.\n${stringify(object, { aliasDuplicateObjects: false })}`).join('---\n');

/** For adopted apps. */
export function describeGit(open: () => Shop): void {
  describe('through Git', () => {
    let shop: Shop;
    let origin: Origin;

    beforeAll(async () => {
      [shop, origin] = [open(), openOrigin()];
      await shop.configure({ apps: { git: { url: origin.url, path: 'k8s' } } });
    });

    afterEach(() => origin.unprotect());

    afterAll(() => origin.close());

    /** Resolves to the text of its file. */
    async function install(name: string, shape?: Shape): Promise<string> {
      const text = toYaml(buildApp(name, shape));
      origin.push(fileOf(name), text);
      await shop.install(name, shape);
      return text;
    }

    const withTag = (text: string, tag: string) => text.replace(`${IMAGE}:1.0`, `${IMAGE}:${tag}@${shop.digests[tag]}`);
    const findDrift = async () => (await runStatus(shop, 'apps')).find(({ check }) => check === 'drift');
    const plan = async (text: string) => shop.when(await shop.run('operator', text), hasStopped);

    itLong('makes a commit of a release and another of its rollback, and drops no request', async () => {
      const text = await install('good');
      await expectMissingTag(shop, 'good');
      const { shown, requests, runId } = await shop.typeUnderLoad('good', 'release shop/good 1.1');
      expect(shown).toContain('Released shop/good 1.1');
      expect(shown).toContain(`-image: ${IMAGE}:1.0`);
      expect(requests).toMatchObject({ failed: [], versions: ['good 1.0', 'good 1.1'] });
      expect(origin.read(fileOf('good'))).toBe(withTag(text, '1.1'));
      expect(origin.log(1, '%B')[0]).toContain(`${runId}\nRequested-by: Olga Operator\nApproved-by: Anne Approver`);
      expect(await findDrift()).toMatchObject({ answer: 'pass', text: 'Compared 1 app with Git' });
      expect((await shop.type('release good 1.1')).shown).toContain('Nothing to change');

      expect((await shop.type('rollback good')).shown).toContain('Rolled back shop/good to 1.0');
      expect(origin.read(fileOf('good'))).toBe(withTag(text, '1.0'));
      expect(origin.log(2)).toEqual(['Roll back shop/good to 1.0', 'Release shop/good 1.1']);
      await shop.untilServing('good', '1.0');
    });

    for (const bad of BAD_RELEASES) {
      (bad === CRASH ? it : itLong)(`goes back and reverts its commit: ${bad.name}`, async () => {
        const text = await install(bad.name, bad.shape);
        await expectRollback(shop, bad);
        expect(origin.read(fileOf(bad.name))).toBe(text);
        expect(origin.log(2).join()).toMatch(/^Revert the release of .*,Release /);
      });
    }

    itLong('keeps a commit that someone pushes during the approval', async () => {
      await install('busy');
      const run = await plan('release shop/busy 1.1');
      origin.push('README.md', 'Hello');
      expect((await shop.finish(run)).shown).toContain('Released shop/busy 1.1');
      expect(origin.log(2)).toEqual(['Release shop/busy 1.1', 'Edit README.md']);
      expect((await shop.events(run)).filter(({ type }) => type === 'approval.given')).toHaveLength(1);
    });

    itLong.each([
      ['image', (text: string) => withTag(text, '1.2'), 'session:1.2@'],
      ['variable', (text: string) => text.replace('the-manifest', 'another'), 'env[LICENSE].value: <hidden>'],
    ])('asks again when that commit changes the %s of the app', async (name, edit, diff) => {
      const text = await install(name);
      const run = await plan(`release shop/${name} 1.1`);
      origin.push(fileOf(name), edit(text));
      await shop.decide('approver', run, 'approve');
      const again = await shop.when(run, (state) => hasStopped(state) && state.approval?.id !== run.approval?.id);
      expect(JSON.stringify(again.preview?.diffs)).toContain(diff);
      expect(JSON.stringify(again)).not.toContain('canary-of');
      expect([origin.read(fileOf(name)), await shop.readImage(name)]).toEqual([edit(text), `${IMAGE}:1.0`]);
    });

    itLong('refuses a file that would change another namespace or app', async () => {
      const text = await install('wide', { namespace: 'dev' });
      const other = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'prices', namespace: 'shop' } };
      origin.push(fileOf('wide'), `${text}---\n${toYaml([other])}`);
      const { ending } = await shop.type('release dev/wide 1.1');
      expect(ending?.reason).toContain('would also change configmap/prices, which is outside of the namespace dev');
      origin.push(fileOf('wide'), `${text}---\n${toYaml(buildApp('other', { namespace: 'dev' }))}`);
      expect((await shop.type('release dev/wide 1.1')).shown).toContain('deployment/other, which would not be watched');
    });

    itLong('refuses a file that an overlay of production also uses, and commits nothing', async () => {
      const text = await install('shared', { namespace: 'dev' });
      origin.push('k8s/dev/kustomization.yaml', 'resources: [../shared.yaml]');
      origin.push('prod/kustomization.yaml', '{ resources: [../k8s/shared.yaml], namePrefix: prod- }');
      const { ending } = await shop.type('release dev/shared 1.1');
      expect(ending?.reason).toContain('it is used by k8s/dev/kustomization.yaml and prod/kustomization.yaml');
      expect(origin.read(fileOf('shared'))).toBe(text);
    });

    itLong("undoes the file's other changes, too, and leaves Secrets alone", async () => {
      const text = await install('rewired');
      const metadata = { name: 'database', namespace: 'shop' };
      const others = [
        { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { DSN: 'placeholder' } },
        { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { HOOK: 'canary-of-the-map' } },
      ];
      origin.push(
        fileOf('rewired'),
        `${text.replace('- port: 8080', '- { port: 8080, targetPort: 9 }')}---\n${toYaml(others)}`,
      );
      const { shown } = await shop.type('release shop/rewired 1.1');
      expect(shown).toMatch(/1.0 is running.*service\/rewired and configmap\/database were undone/s);
      await shop.untilServing('rewired', '1.0');
      expect(await shop.kubectl('-n shop get secret/database -o jsonpath={.data.DSN}')).toBe(btoa(PRIVATE.secret));
    });

    itLong('changes nothing when the push is refused', async () => {
      await install('refused');
      origin.protect();
      const { shown, ending } = await shop.type('release shop/refused 1.1');
      expect(shown).toContain('failed*: the app was not changed');
      expect(shown).toContain('The push to main was refused: main is protected.');
      expect([ending?.ending, await shop.readImage('refused')]).toEqual(['failed', `${IMAGE}:1.0`]);
    });

    itLong('goes back although the revert is refused, says that Git differs, and reports the drift', async () => {
      await install('differs');
      const run = await startRollout(shop, 'differs', 'crash');
      origin.protect();
      const { shown } = await shop.finish(run);
      expect(shown).toContain('was rolled back*: 1.0 is running');
      expect(shown).toContain('Git differs');
      const text = 'shop/differs runs 1.0, but k8s/differs.yaml in Git names crash';
      expect(await findDrift()).toMatchObject({ answer: 'warn', text });
    });

    itLong('goes back while the worker is dead, and the next one reverts the commit', async () => {
      const text = await install('orphan');
      const run = await startRollout(shop, 'orphan', 'crash');
      await shop.worker.end('SIGKILL');
      await untilImage(shop, 'orphan', ':1.0');
      shop.worker = await shop.start('worker');
      expect((await shop.finish(run)).shown).toMatch(/was rolled back\*: 1.0 is running.*no such table/s);
      expect(origin.read(fileOf('orphan'))).toBe(text);
    });

    // The test plays Argo CD.
    itLong('leaves both the release and the way back to the tool that owns the app', async () => {
      const annotations = { 'argocd.argoproj.io/tracking-id': 'shop:apps/Deployment:shop/owned' };
      await install('owned', { metadata: { annotations } });
      const run = await shop.decide('approver', await plan('release shop/owned crash'), 'approve');
      for (const [step, tag] of Object.entries({ rollout: '1.0', recover: 'crash' })) {
        await shop.when(run, ({ steps }) =>
          steps.some(({ id, hosts }) => id === step && hosts[0]?.progress?.text.includes('waiting for Argo CD')),
        );
        expect(await shop.readImage('owned')).toContain(`:${tag}`);
        await shop.kubectl(`apply -f - <<<${quoted(origin.read(fileOf('owned')))}`);
      }
      expect((await shop.finish(run)).shown).toContain('was rolled back*: 1.0 is running');
      expect(await shop.kubectl('-n shop get deploy/owned -o json --show-managed-fields')).not.toContain('keybuzz');

      origin.push(fileOf('owned'), withTag(origin.read(fileOf('owned')), '1.2'));
      expect((await shop.type('release shop/owned 1.1')).ending?.reason).toContain('Argo CD has not applied 1.2');
    });
  });
}
