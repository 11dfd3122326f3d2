import * as z from 'zod';
import { explainError } from '../core/errors.ts';
import { projectFile } from '../core/project-file.ts';
import { listNames, safeText } from '../core/text.ts';
import { splitImage, splitName, type Release } from '../modules/contract/apps.ts';
import { GitError, LIMITS, runLimited, tooLarge } from './program.ts';
import { isWithin, isYaml, PARSING, resolve } from './reader/contract.ts';
import type { ImageLine, Manifest, Manifests, Tree } from './reader/contract.ts';

/** The manifests of one commit. */
export interface Contents {
  /** The text of each YAML file below `apps.git.path`, by its path in the repository. */
  files: ReadonlyMap<string, string>;
  /** The images of all Deployments, StatefulSets and DaemonSets in these files. */
  lines: readonly ImageLine[];
  /** For each file in `lines`, its Kubernetes objects and the kustomizations or Applications that include it. */
  manifests: ReadonlyMap<string, Manifest>;
}

const READER_LIMITS = { ...LIMITS, heapMegabytes: 512 };

/** The check `drift` compares each app with each image, in the worker's own thread. */
const IMAGES_MAX = 5000;

/** Text from the repository, made fit for a message. */
const quote = (text: string): string => safeText(text.slice(0, 300));

/**
 * Parses the files of a commit in a process of its own, which has limits for its time, memory and output. No shape of
 * YAML can therefore stall the worker. Throws GitError.
 */
export async function readManifests(tree: Tree, limits = READER_LIMITS): Promise<Contents> {
  const flags = ['--openssl-config=/dev/null', `--max-old-space-size=${limits.heapMegabytes}`];
  const options = { input: JSON.stringify(tree), limits, env: {} };
  const args = [...flags, projectFile('dist/read-manifests.js')];
  const { code, exceeded, stdout, stderr } = await runLimited(process.execPath, args, options).catch(
    (error: unknown) => {
      const message = `Can't start the reader of the manifests: ${explainError(error)}`;
      throw new GitError(message, { code: 'KEYBUZZ_GIT_FAILED', fix: '', cause: error });
    },
  );
  if (code !== 0 || exceeded !== undefined) {
    const output = stderr.split('\n');
    const file = output.findLast((line) => line.startsWith(PARSING))?.slice(PARSING.length);
    const error = output.find((line) => /^(?:FATAL ERROR|\w*Error)\b/.test(line)) ?? 'no error message';
    const reason = {
      seconds: `parsing took more than ${limits.seconds} s`,
      outputMegabytes: `the manifests expand to more than ${limits.outputMegabytes} MB`,
      failure: `the parser failed (${quote(error)})`,
    }[exceeded ?? 'failure'];
    throw tooLarge(file === undefined ? reason : `${reason}, and the last file was ${quote(file)}`);
  }
  const { lines, files } = JSON.parse(stdout.toString()) as Manifests;
  if (lines.length > IMAGES_MAX) throw tooLarge(`it names ${lines.length} images, and the limit is ${IMAGES_MAX}`);
  const own = tree.files.filter(([file]) => isYaml(file) && isWithin(resolve(tree.source.path), file));
  return { files: new Map(own), lines, manifests: new Map(files) };
}

const locate = ({ file, number }: ImageLine): string => `${quote(file)}:${number}`;

function refusal(message: string, fix = 'Change the image in Git yourself.'): GitError {
  return new GitError(message, { code: 'KEYBUZZ_GIT_IMAGE_UNKNOWN', fix });
}

/** The error only gives the names of files, because their content is untrusted. */
function refuseMissing({ files }: Contents, app: string, repository: string): GitError {
  const places = [...files].flatMap(([file, text]) => (text.includes(repository) ? quote(file) : []));
  const missing = `No manifest in Git names the image of ${app}.`;
  if (places.length === 0) return refusal(missing, 'Add its Deployment below apps.git.path of platform.yaml.');
  return refusal(
    `${missing} It is only in ${listNames(places)}, as a Helm or Kustomize value, for another app, or in invalid YAML.`,
  );
}

/** What `findImageLine` needs to know about a release. */
type Wanted = Pick<Release, 'app' | 'container' | 'to' | 'namesakes' | 'applier'>;

/**
 * Why a commit to this line may change another app, as a clause. Undefined if the line's file is deployed in one way
 * only, and that way leads to the app of the release. `named` has all lines for apps of that name.
 */
function findSharing(contents: Contents, line: ImageLine, release: Wanted, named: ImageLine[]): string | undefined {
  const { namespace, name } = splitName(release.app);
  const { chain = [], fork = [] } = contents.manifests.get(line.file) ?? {};
  if (fork.length > 0) return `it is used by ${listNames(fork.map(quote))}`;
  const isPlaced = line.namespace !== '' || chain.some((includer) => includer.namespace !== '');
  for (const includer of chain) {
    const usedBy = `it is used by ${quote(includer.name)}`;
    const target = isPlaced ? includer.namespace : includer.defaultNamespace;
    if (includer.doubt !== '') return `${usedBy}, and ${quote(includer.doubt)}`;
    if (target !== '' && target !== namespace) return `${usedBy}, for the namespace ${quote(target)}`;
    if (includer.isController && release.applier === '') return `${usedBy}, which does not manage ${release.app}`;
  }
  // An Application that is defined outside this repository may deploy the file too. We can only notice that from the
  // apps that run in the cluster.
  const namesake = release.namesakes.find((other) => !named.some((one) => one.namespace === other));
  const overlay = chain.find(({ isPatching }) => isPatching);
  if (namesake === undefined || (line.namespace !== '' && overlay === undefined)) return undefined;
  const cause = overlay === undefined ? 'it names no namespace' : `${quote(overlay.name)} changes it`;
  return `${cause}, and ${namesake}/${name} has no manifest of its own`;
}

/** The one line that names the image of a release, and that of no other app. Throws GitError if there is none. */
export function findImageLine(contents: Contents, release: Wanted): ImageLine {
  const { app, container } = release;
  const { namespace, name } = splitName(app);
  const { repository } = splitImage(release.to);
  const named = contents.lines.filter(
    (one) => one.kind === 'Deployment' && one.name === name && one.container === container,
  );
  const lines = named.filter((one) => one.namespace === namespace || one.namespace === '');
  const [line] = lines;
  if (line === undefined) throw refuseMissing(contents, app, repository);
  if (lines.length > 1)
    throw refusal(`Several lines in Git name the image of ${app}: ${listNames(lines.map(locate))}.`);
  // The policy decides for each app whether a release needs approval, so the commit must not change another app.
  const sharing = findSharing(contents, line, release, named);
  if (sharing !== undefined) {
    throw refusal(
      `A commit to ${quote(line.file)} may change more than ${app}: ${sharing}.`,
      `Give ${app} a manifest that names its namespace and that nothing else uses, or change the image in Git yourself.`,
    );
  }
  if (line.overriddenIn !== '')
    throw refusal(`The image of ${app} is a Kustomize value, in ${quote(line.overriddenIn)}.`);
  if (line.offset === undefined) throw refusal(`The image of ${app} uses a YAML anchor, at ${locate(line)}.`);
  if (splitImage(line.image).repository !== repository) {
    throw refusal(`${locate(line)} names another repository than ${repository}, which ${app} runs.`);
  }
  // Decoding has replaced each invalid byte with this character, so a commit would change those bytes too.
  if (`${line.file}${contents.files.get(line.file) ?? ''}`.includes('\uFFFD')) {
    throw refusal(`${quote(line.file)} is not valid UTF-8.`, 'Convert it in Git, then try again.');
  }
  return line;
}

/** The text of the line's file with another image. Quotes, comments and line ends stay. */
export function replaceImage({ files }: Contents, { file, offset = 0, image }: ImageLine, to: string): string {
  const text = files.get(file) ?? '';
  return text.slice(0, offset) + to + text.slice(offset + image.length);
}

/** kubectl treats any object with `items` as a list. `toList` would miss a Secret or a duplicate inside such a list. */
const KubernetesObject = z.looseObject({
  kind: z.string(),
  metadata: z.looseObject({ name: z.string(), namespace: z.string().default('') }),
  items: z.never().optional(),
});

interface Workload {
  spec: { template: { spec: { containers: { image: string }[] } } };
}

/**
 * The objects of the line's file with the image of the release, as a List for kubectl. Secrets are left out, because in
 * Git they are encrypted or placeholders. Throws GitError unless the file can be applied on its own.
 */
export function toList({ manifests }: Contents, line: ImageLine, { app, to }: Pick<Release, 'app' | 'to'>): object {
  const file = quote(line.file);
  const { chain = [], objects = 'null' } = manifests.get(line.file) ?? {};
  const overlay = chain.find(({ isPatching }) => isPatching);
  if (overlay !== undefined) throw refusal(`${file} can't be applied without the changes of ${quote(overlay.name)}.`);
  const values = JSON.parse(objects) as Workload[];
  const { data } = z.array(KubernetesObject).safeParse(values);
  const fix = 'Correct it in Git, then try again.';
  if (data === undefined) throw refusal(`${file} is not a valid manifest.`, fix);
  // kubectl would apply both, but the plan would only show the last.
  const names = data.map(({ kind, metadata }) => [kind, metadata.namespace || splitName(app).namespace, metadata.name]);
  if (new Set(names.map(String)).size < names.length) throw refusal(`${file} defines an object twice.`, fix);
  const container = values[line.position[0]]?.spec.template.spec.containers[line.position[1]];
  if (container !== undefined) container.image = to;
  return { apiVersion: 'v1', kind: 'List', items: values.filter((_, index) => data[index]?.kind !== 'Secret') };
}
