import { dirname } from 'node:path';
import { isNode, isScalar, type Document } from 'yaml';
import * as z from 'zod';
import { Image, splitImage } from '../../modules/contract/apps.ts';
import { isKustomization, isWithin, isYaml, resolve } from './contract.ts';
import type { ImageLine, Manifest, Manifests, Tree } from './contract.ts';
import { readDocuments, type Parsed } from './documents.ts';
import { listUses, type Use } from './includers.ts';

/** Kubernetes allows no longer name. */
const Name = z.string().max(253);

const Workload = z.object({
  kind: Name,
  metadata: z.object({ name: Name, namespace: Name.default('') }),
  spec: z.object({
    template: z.object({
      spec: z.object({ containers: z.array(z.object({ name: Name, image: z.string().optional() })) }),
    }),
  }),
});

/** Where the image of a container is written. `offset` is undefined unless editing it changes nothing else. */
function locateImage(text: string, document: Document, index: number, image: string) {
  const path = ['spec', 'template', 'spec', 'containers', index, 'image'];
  const node = document.getIn(path, true);
  const [start = 0, end = 0] = (isScalar(node) ? node.range : document.range) ?? [];
  const around = [...path.keys(), path.length].map((length) => document.getIn(path.slice(0, length), true));
  const isOwn = isScalar(node) && around.every((one) => isNode(one) && one.anchor === undefined);
  // The header of a block scalar may have a comment that repeats the image.
  const found = isOwn ? text.slice(start, end).lastIndexOf(image) : -1;
  return { start: start + Math.max(found, 0), offset: found < 0 ? undefined : start + found };
}

function readImageLines(file: string, text: string, documents: Parsed[]): Omit<ImageLine, 'overriddenIn'>[] {
  // Images come in the order of the text, so each line end is counted once.
  let [number, lineEnd] = [1, text.indexOf('\n')];
  const countLines = (offset: number): number => {
    for (; lineEnd >= 0 && lineEnd < offset; lineEnd = text.indexOf('\n', lineEnd + 1)) number += 1;
    return number;
  };
  return documents.flatMap(({ document, value }, object) => {
    const { data } = Workload.safeParse(value);
    if (data === undefined) return [];
    return data.spec.template.spec.containers.flatMap(({ name: container, image = '' }, index) => {
      if (!Image.safeParse(image).success) return [];
      const { start, offset } = locateImage(text, document, index, image);
      const line = { file, kind: data.kind, ...data.metadata, container, image };
      return { ...line, number: countLines(start), offset, position: [object, index] };
    });
  });
}

function groupBy(uses: Use[], listKeys: (use: Use) => string[]): (key: string) => Use[] {
  const groups = new Map<string, Use[]>();
  for (const use of uses) {
    for (const key of new Set(listKeys(use))) groups.set(key, [...(groups.get(key) ?? []), use]);
  }
  return (key) => groups.get(key) ?? [];
}

/** Returns a function that follows a file to its includer, then to that includer's includer, and so on, until the way forks. */
function createTracer(uses: Use[]): (file: string) => { chain: Use[]; fork: Use[] } {
  const listIncludersOf = groupBy(uses, ({ targets }) => targets);
  const listDefinedIn = groupBy(uses, ({ file }) => [file]);
  return (file) => {
    const chain = new Set<Use>();
    let fork: Use[] = [];
    let isApplied = false;
    // Flux usually applies its own definition, so the way may be a circle.
    const visited = new Set([file]);
    for (const used of visited) {
      const includers = listIncludersOf(used);
      const [use] = includers;
      if (includers.length > 1) fork = includers;
      if (use === undefined || includers.length > 1) break;
      visited.add(use.file);
      let doubt = use.resources.includes(used) ? use.includer.doubt : `it uses ${used} as a patch or as data`;
      // A kustomization that includes an Application deploys only the Application object. The namespace and images of
      // that kustomization don't apply to the app.
      if (isApplied && use.includer.isPatching) doubt ||= 'it may change what Argo CD or Flux deploys';
      if (!isApplied) chain.add({ ...use, includer: { ...use.includer, doubt } });
      else if (doubt !== '') chain.add({ ...use, images: [], includer: { ...use.includer, namespace: '', doubt } });
      isApplied ||= use.includer.isController;
    }
    for (const use of chain) {
      const components = use.components.filter((component) => !visited.has(component));
      for (const component of components.flatMap(listDefinedIn)) chain.add(component);
    }
    return { chain: [...chain], fork };
  };
}

/**
 * Finds the images in the manifests of a commit, and who uses their files. Calls `onParse` before it parses a file.
 * A hostile repository can make this take any time and memory, so the worker calls it through `readManifests`.
 */
export function readTree(tree: Tree, onParse: (file: string) => void): Manifests {
  const texts = new Map(tree.files);
  const parse = (file: string): Parsed[] => {
    onParse(file);
    return readDocuments(texts.get(file) ?? '');
  };
  const uses = listUses(tree, parse);
  const trace = createTracer(uses);
  const manifests: Manifests = { lines: [], files: [] };
  for (const [file, text] of texts) {
    if (!isYaml(file) || !isWithin(resolve(tree.source.path), file) || !text.includes('containers')) continue;
    const documents = parse(file).filter(({ value }) => value !== null);
    const lines = readImageLines(file, text, documents);
    if (lines.length === 0) continue;
    const { chain, fork } = trace(file);
    const beside = chain.find((use) => isKustomization(use.file) && dirname(use.file) === dirname(file));
    const moved = Name.safeParse(beside?.includer.namespace).data ?? '';
    for (const line of lines) {
      const { repository } = splitImage(line.image);
      // Beyond a fork, any overlay may replace the image.
      const override = (fork.length > 0 ? uses : chain).find(({ images }) => images.includes(repository));
      const namespace = moved || line.namespace;
      manifests.lines.push({ ...line, namespace, overriddenIn: override?.includer.name ?? '' });
    }
    const values = documents.map(({ value }) => value);
    const manifest: Manifest = {
      objects: values.includes(undefined) ? undefined : JSON.stringify(values),
      chain: chain.map(({ includer }) => includer),
      fork: fork.map(({ includer }) => includer.name),
    };
    manifests.files.push([file, manifest]);
  }
  return manifests;
}
