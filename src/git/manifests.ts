import { basename, dirname, join } from 'node:path';
import { isScalar, parseAllDocuments, type Document, type Tags } from 'yaml';
import * as z from 'zod';
import { listNames } from '../core/text.ts';
import { splitImage, splitName, type ManifestImage, type Release } from '../modules/contract/apps.ts';
import { GitError, type Snapshot } from './repository.ts';

type Files = Snapshot['files'];

/** Where a manifest names an image. */
export interface ImageLine extends ManifestImage {
  /** From 1. */
  number: number;
  /** Of the image in the file's text; undefined when it isn't written out there, or is used elsewhere through an anchor. */
  offset: number | undefined;
  /** The kustomization that replaces this image; empty without one. */
  overriddenIn: string;
}

const KubernetesObject = z.looseObject({
  kind: z.string(),
  metadata: z.looseObject({ name: z.string(), namespace: z.string().optional() }),
});

const Containers = z.array(z.object({ name: z.string(), image: z.string().optional() }));
const Workload = z.object({ spec: z.object({ template: z.object({ spec: z.object({ containers: Containers }) }) }) });

const Kustomization = z.looseObject({
  resources: z.array(z.string()).default([]),
  bases: z.array(z.string()).default([]),
  namespace: z.string().default(''),
  images: z.array(z.object({ name: z.string() })).default([]),
});

/** kubectl reads YAML 1.1, but dates, times, `.` and `e1` are text to it. */
function asInKubectl(tag: Tags[number]): Tags {
  if (typeof tag === 'string' || tag.collection !== undefined) return [tag];
  if (tag.tag.endsWith(':timestamp') || tag.format === 'TIME') return [];
  return [
    tag.tag.endsWith(':float') ? { ...tag, test: /^[-+]?(?:\d*\.\d+|\d+\.?)(?:e[-+]?\d+)?$/i, resolve: Number } : tag,
  ];
}

/** `value` is undefined for a document that is invalid, such as a Helm template. */
function readDocuments(text: string): { document: Document; value: unknown }[] {
  const documents = parseAllDocuments(text, {
    version: '1.1',
    logLevel: 'silent',
    customTags: (tags) => tags.flatMap(asInKubectl),
  });
  return documents.map((document) => {
    try {
      return { document, value: document.errors.length === 0 ? (document.toJS() as unknown) : undefined };
    } catch {
      return { document, value: undefined };
    }
  });
}

function listKustomizations(files: Files) {
  return [...files]
    .filter(([file]) => /^kustomization\.ya?ml$/.test(basename(file)))
    .flatMap(([file, text]) => {
      const { data } = Kustomization.safeParse(readDocuments(text)[0]?.value);
      return data === undefined ? [] : { file, ...data };
    });
}

/** The keys of a kustomization that leave an app's file as it is. */
const HARMLESS = ['file', 'apiVersion', 'kind', 'metadata', 'resources', 'bases', 'namespace', 'images'];

/** The kustomizations that include this file, at any depth. */
function listOverlays(files: Files, file: string) {
  const kustomizations = listKustomizations(files);
  const included = new Set([file]);
  for (const path of included) {
    for (const { file: own, resources, bases } of kustomizations) {
      if ([...resources, ...bases].some((resource) => join(dirname(own), resource, '.') === path))
        included.add(dirname(own));
    }
  }
  return kustomizations.filter((one) => included.has(dirname(one.file)));
}

/** The namespaces into which Kustomize or Flux moves any manifests. */
function listTargets(files: Files): string[] {
  const ofFlux = [...files.values()].flatMap((text) => text.match(/(?<=targetNamespace: ["']?)[a-z0-9-]+/g) ?? []);
  return [...listKustomizations(files).map(({ namespace }) => namespace), ...ofFlux];
}

const countLines = (text: string, offset: number): number => text.slice(0, offset).split('\n').length;

function readImageLines(file: string, text: string): Omit<ImageLine, 'overriddenIn'>[] {
  return readDocuments(text).flatMap(({ document, value }) => {
    const [object, workload] = [KubernetesObject.safeParse(value).data, Workload.safeParse(value).data];
    if (object === undefined || workload === undefined) return [];
    const { name, namespace = '' } = object.metadata;
    return workload.spec.template.spec.containers.flatMap(({ name: container, image }, index) => {
      if (image === undefined || /[{$]/.test(image)) return [];
      const node = document.getIn(['spec', 'template', 'spec', 'containers', index, 'image'], true);
      const [start = 0, end = 0] = (isScalar(node) ? node.range : document.range) ?? [];
      const found = isScalar(node) && node.anchor === undefined ? text.slice(start, end).indexOf(image) : -1;
      const offset = found < 0 ? undefined : start + found;
      const number = countLines(text, offset ?? start);
      return { file, kind: object.kind, namespace, name, container, image, number, offset };
    });
  });
}

/** The monitor asks twice a minute, and the branch seldom moves. */
const parsed = new WeakMap<Files, ImageLine[]>();

/** The images of all Deployments, StatefulSets and DaemonSets in these files. */
export function listImageLines(files: Files): ImageLine[] {
  const known = parsed.get(files);
  if (known !== undefined) return known;
  const kustomizations = listKustomizations(files);
  const lines = [...files]
    .flatMap(([file, text]) => (text.includes('containers') ? readImageLines(file, text) : []))
    .map((line) => {
      const { repository } = splitImage(line.image);
      const beside = kustomizations.find(({ file, namespace }) => namespace && dirname(file) === dirname(line.file));
      const override = kustomizations.find(({ images }) => images.some(({ name }) => name === repository));
      return { ...line, namespace: beside?.namespace ?? line.namespace, overriddenIn: override?.file ?? '' };
    });
  parsed.set(files, lines);
  return lines;
}

const locate = ({ file, number }: Pick<ImageLine, 'file' | 'number'>): string => `${file}:${number}`;

function refusal(message: string, fix = 'Change the image in Git yourself.'): GitError {
  return new GitError(message, { code: 'KEYBUZZ_GIT_IMAGE_UNKNOWN', fix });
}

/** Lists places only: their text may be anything. */
function refuseMissing(files: Files, app: string, repository: string): GitError {
  const places = [...files].flatMap(([file, text]) =>
    text.split('\n').flatMap((line, at) => (line.includes(repository) ? locate({ file, number: at + 1 }) : [])),
  );
  const missing = `No manifest in Git names the image of ${app}.`;
  if (places.length === 0) return refusal(missing, 'Add its Deployment below apps.git.path of platform.yaml.');
  return refusal(`${missing} It is only in ${listNames(places)}, as a Helm or Kustomize value or for another app.`);
}

/** The one line that names the image of a release, and that of no other app. Throws GitError with what it has found instead. */
export function findImageLine(
  files: Files,
  release: Pick<Release, 'app' | 'container' | 'to' | 'namesakes'>,
): ImageLine {
  const { app, container, namesakes } = release;
  const { namespace, name } = splitName(app);
  const { repository } = splitImage(release.to);
  const named = listImageLines(files).filter(
    (one) => one.kind === 'Deployment' && one.name === name && one.container === container,
  );
  const lines = named.filter((one) => one.namespace === namespace || one.namespace === '');
  const [line] = lines;
  if (line === undefined) throw refuseMissing(files, app, repository);
  if (lines.length > 1)
    throw refusal(`Several lines in Git name the image of ${app}: ${listNames(lines.map(locate))}.`);
  if (line.overriddenIn !== '') throw refusal(`The image of ${app} is a Kustomize value, in ${line.overriddenIn}.`);
  if (line.offset === undefined) throw refusal(`The image of ${app} uses a YAML anchor, at ${locate(line)}.`);
  if (splitImage(line.image).repository !== repository) {
    throw refusal(`${locate(line)} names another repository than ${repository}, which ${app} runs.`);
  }
  // The approval, or the lack of one, is for one namespace.
  const unlisted = namesakes.filter((other) => !named.some((one) => one.namespace === other));
  const sharing = [
    ...listOverlays(files, line.file).map((overlay) => overlay.namespace),
    ...unlisted.filter((other) => line.namespace === '' || listTargets(files).includes(other)),
  ].find((other) => other !== '' && other !== namespace);
  if (sharing === undefined) return line;
  const fix = 'Give each of the two a manifest that names its namespace.';
  throw refusal(`${locate(line)} may also be the image of ${sharing}/${name}.`, fix);
}

/** The text of the line's file with another image. Quotes, comments and line ends stay. */
export function replaceImage(files: Files, { file, offset = 0, image }: ImageLine, to: string): string {
  const text = files.get(file) ?? '';
  return text.slice(0, offset) + to + text.slice(offset + image.length);
}

/**
 * The objects of the line's file with another image, as a List for kubectl. Secrets are left out: in Git they are encrypted or
 * placeholders. Throws GitError unless the file can be applied on its own.
 */
export function toList(files: Files, line: ImageLine, to: string): object {
  const overlay = listOverlays(files, line.file).find((one) => Object.keys(one).some((key) => !HARMLESS.includes(key)));
  if (overlay !== undefined) throw refusal(`${line.file} can't be applied without the changes of ${overlay.file}.`);
  const values = readDocuments(replaceImage(files, line, to)).flatMap(({ value }) => (value === null ? [] : [value]));
  const { data: items } = z.array(KubernetesObject).safeParse(values);
  if (items === undefined) throw refusal(`${line.file} is not a valid manifest.`, 'Correct it in Git, then try again.');
  return { apiVersion: 'v1', kind: 'List', items: items.filter(({ kind }) => kind !== 'Secret') };
}
