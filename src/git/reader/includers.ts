import { basename, dirname } from 'node:path';
import * as z from 'zod';
import {
  CONTROLLER_KIND,
  isChart,
  isKustomization,
  isWithin,
  isYaml,
  resolve,
  type Tree,
  type Includer,
} from './contract.ts';
import type { Parsed } from './documents.ts';

// Finds everything in a repository that uses another of its files. docs/apps.md lists what it can't see.

/** An includer with what it uses. */
export interface Use {
  includer: Includer;
  /** The file that defines the includer. */
  file: string;
  /** The files that it uses. A folder with a kustomization is represented by the kustomization's file. */
  targets: string[];
  /** Those of `targets` that it includes as they are, rather than as a patch or as data. */
  resources: string[];
  /** Those of `targets` that are Kustomize components, which change all its other resources. */
  components: string[];
  /** The image repositories that it replaces. */
  images: string[];
}

/** The repository, as the functions of this file need it. */
interface Context extends Pick<Tree, 'source'> {
  files: ReadonlyMap<string, string>;
  /** The files that a tool reads when it is given this path. */
  expand: (path: string, isRecursive?: boolean) => string[];
}

type Settings = Record<string, unknown>;

/** The keys of a kustomization that leave an app's file as it is, apart from its namespace and images. */
const PLAIN = ['apiVersion', 'kind', 'metadata', 'resources', 'bases', 'namespace', 'images'];

/**
 * The keys that neither rename an app nor copy its image to another. All other keys are doubted, such as `namePrefix`,
 * `replacements`, `transformers` and whatever Kustomize adds in future.
 */
const KNOWN = [
  ...PLAIN,
  'components',
  'patches',
  'patchesStrategicMerge',
  'patchesJson6902',
  'replicas',
  'labels',
  'commonLabels',
  'commonAnnotations',
  'buildMetadata',
  'sortOptions',
  'configMapGenerator',
  'secretGenerator',
  'generatorOptions',
  'generators',
  'helmCharts',
  'helmGlobals',
  'configurations',
  'crds',
  'openapi',
];

const text = z.string().catch('');
const Settings = z.record(z.string(), z.unknown());
const Images = z.array(z.union([z.string(), z.object({ name: z.string() })])).catch([]);

const ArgoSource = z.object({
  repoURL: text,
  targetRevision: text,
  path: z.string().optional().catch(undefined),
  directory: z.object({ recurse: z.boolean() }).catch({ recurse: false }),
  kustomize: Settings.catch({}),
});

const ArgoSpec = z.object({
  source: ArgoSource.optional().catch(undefined),
  sources: z.array(ArgoSource).catch([]),
  destination: z.object({ namespace: text }).catch({ namespace: '' }),
});

const FluxSpec = z.looseObject({
  path: text,
  targetNamespace: text,
  sourceRef: z.object({ kind: text, name: text }).catch({ kind: '', name: '' }),
});

const FluxSource = z.object({ url: text, ref: z.record(z.string(), text).catch({}) });

const Definition = z.object({
  kind: z.string(),
  metadata: z.object({ name: text }).catch({ name: '' }),
  spec: Settings,
});

const List = z.object({ items: z.array(z.unknown()) });

function listStrings(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listStrings) : [];
}

function createExpander(files: Iterable<string>): Context['expand'] {
  const known = new Set(files);
  const children = new Map<string, Set<string>>();
  for (const file of known) {
    for (let path = file; path !== dirname(path); path = dirname(path)) {
      children.set(dirname(path), (children.get(dirname(path)) ?? new Set<string>()).add(path));
    }
  }
  return function expand(path, isRecursive = false): string[] {
    if (known.has(path)) return [path];
    const entries = [...(children.get(path) ?? [])];
    const kustomizations = entries.filter(isKustomization);
    if (kustomizations.length > 0) return kustomizations;
    return entries.flatMap((entry) => (isRecursive || known.has(entry) ? expand(entry, isRecursive) : []));
  };
}

const nameRepository = (url: string): string => basename(url.replaceAll(':', '/'), '.git').toLowerCase();

/**
 * Whether a commit to our branch may reach whoever follows this URL and revision. One repository has many URLs, so only
 * their last parts are compared. An empty value or a template may be anything.
 */
function mayFollowUs({ source }: Context, url: string, revision: string): boolean {
  const isOpen = (value: string) => value === '' || /[{$]/.test(value);
  const isOurRevision = ['HEAD', source.branch, `refs/heads/${source.branch}`].includes(revision);
  return (isOpen(url) || nameRepository(url) === nameRepository(source.url)) && (isOpen(revision) || isOurRevision);
}

/** The files that a reference in a kustomization may mean. A URL may lead back into this repository. */
function follow({ expand, source }: Context, folder: string, reference: string): string[] {
  const local = expand(resolve(folder, reference));
  if (local.length > 0) return local;
  const parts = reference.replace(/\?.*/s, '').split(/[/:]/);
  const start = parts.findIndex((part) => nameRepository(part) === nameRepository(source.url));
  if (start < 1) return [];
  // The URL of a raw file has a branch between the repository and the path.
  const rest = parts.slice(start + 1);
  return [rest, rest.slice(1)].flatMap((path, index) =>
    index > 0 && path.length === 0 ? [] : expand(resolve(...path)),
  );
}

function createUse(file: string, targets: string[], includer: Partial<Includer>): Use {
  const defaults = { name: file, namespace: '', defaultNamespace: '', isController: false, isPatching: false };
  return {
    includer: { ...defaults, doubt: '', ...includer },
    file,
    targets,
    resources: targets,
    components: [],
    images: [],
  };
}

/** Only a patch with a target can rename or move an object. We don't read patch files, so each of them may do so. */
function mayRename({ target, patch, options }: Settings): boolean {
  const isHarmless = typeof patch === 'string' && !/\/metadata(?!\/labels|\/annotations)/.test(patch);
  return target !== undefined && (!isHarmless || options !== undefined);
}

/** Returns the files that these Kustomize settings refer to. Their paths start at `folder`. */
function readSettings(context: Context, file: string, folder: string, settings: Settings): Use {
  const keys = Object.keys(settings);
  const unknown = keys.filter((key) => !KNOWN.includes(key));
  const listFiles = (references: string[]) => references.flatMap((reference) => follow(context, folder, reference));
  const listFor = (names: string[]) => listFiles(names.flatMap((key) => listStrings(settings[key])));
  const resources = listFor(['resources', 'bases', 'components', ...unknown]);
  // A generator names a file as `key=path`.
  const others = keys
    .filter((key) => !['resources', 'bases', 'components', ...unknown].includes(key))
    .flatMap((key) => listStrings(settings[key]).filter(isYaml))
    .map((reference) => reference.slice(reference.indexOf('=') + 1));
  const patches = [settings.patches, settings.patchesJson6902].flat().map((one) => Settings.catch({}).parse(one));
  const [doubted] = patches.some(mayRename) ? ['a patch that may change a name or namespace'] : unknown;
  const use = createUse(file, [...resources, ...listFiles(others)], {
    namespace: text.parse(settings.namespace),
    isPatching: keys.some((key) => !PLAIN.includes(key)),
    doubt: doubted === undefined ? '' : `it has ${doubted}`,
  });
  // Argo CD writes an image as `name:tag` or `name=other:tag`.
  const images = Images.parse(settings.images).map((one) =>
    typeof one === 'string' ? one.replace(/[=@].*/s, '').replace(/:[^/]*$/, '') : one.name,
  );
  return { ...use, resources, components: listFor(['components']), images };
}

function readKustomization(context: Context, file: string, documents: Parsed[]): Use {
  const values = documents.map(({ value }) => value).filter((value) => value !== null);
  const { data: settings } = Settings.safeParse(values.length > 1 ? undefined : values.length === 0 ? {} : values[0]);
  if (settings !== undefined) return readSettings(context, file, dirname(file), settings);
  // Kustomize may accept what we can't parse, such as UTF-16. So each word of the text may be a path.
  const words = (context.files.get(file) ?? '').replaceAll('\0', '').match(/[^\s"',=[\]{}]+/g) ?? [];
  const targets = words.flatMap((word) => follow(context, dirname(file), word));
  return createUse(file, targets, { doubt: "KeyBuzz can't parse it" });
}

/** Returns the files that an Application or Flux Kustomization deploys from `path`, and how it changes them. */
function readController(
  context: Context,
  file: string,
  { path, isRecursive, settings }: { path: string; isRecursive: boolean; settings: Settings },
  includer: Partial<Includer>,
): Use {
  const own = readSettings(context, file, resolve(path), settings);
  const applied = context.expand(resolve(path), isRecursive);
  return {
    ...own,
    includer: { ...own.includer, isController: true, ...includer },
    targets: [...applied, ...own.targets],
    resources: [...applied, ...own.resources],
  };
}

/** Of a controller's settings, those that change what it deploys. The others, such as intervals, can't matter. */
function pickSettings(settings: Settings): Settings {
  const keys = ['namespace', 'namePrefix', 'nameSuffix', 'images', 'components', 'patches'];
  return Object.fromEntries(Object.entries(settings).filter(([key]) => keys.includes(key)));
}

function readArgo(context: Context, file: string, spec: unknown, includer: Partial<Includer>): Use[] {
  const { data } = ArgoSpec.safeParse(spec);
  if (data === undefined) return [];
  return [data.source ?? [], data.sources].flat().flatMap(({ repoURL, targetRevision, path, directory, kustomize }) => {
    if (path === undefined || !mayFollowUs(context, repoURL, targetRevision)) return [];
    const applied = { path, isRecursive: directory.recurse, settings: pickSettings(kustomize) };
    return readController(context, file, applied, { ...includer, defaultNamespace: data.destination.namespace });
  });
}

function readControllers(context: Context, parsed: [string, Parsed[]][]): Use[] {
  const definitions = parsed.flatMap(([file, documents]) =>
    documents
      .flatMap(({ value }) => List.safeParse(value).data?.items ?? [value])
      .flatMap((value) => Definition.safeParse(value).data ?? [])
      .map(({ kind, metadata, spec }) => ({ file, kind, name: metadata.name, spec })),
  );
  const isForeign = (source: string): boolean => {
    const found = definitions.filter(({ kind, name }) => kind === 'GitRepository' && name === source);
    const specs = found.map(({ spec }) => FluxSource.parse(spec));
    const follows = specs.map(({ url, ref }) =>
      mayFollowUs(context, url, [ref.commit, ref.name, ref.semver, ref.tag, ref.branch].find(Boolean) ?? ''),
    );
    return follows.length > 0 && !follows.includes(true);
  };
  return definitions.flatMap(({ file, kind, name, spec }) => {
    const includer = { name: `the ${kind} ${name} in ${file}` };
    if (kind === 'Application') return readArgo(context, file, spec, includer);
    if (kind === 'ApplicationSet') {
      const template = Settings.safeParse(spec.template).data?.spec;
      return readArgo(context, file, template, {
        ...includer,
        doubt: 'it may create several Applications for one path',
      });
    }
    if (kind !== 'Kustomization') return [];
    const { path, targetNamespace, sourceRef, ...rest } = FluxSpec.parse(spec);
    // Without a path, Flux applies the whole repository. Without a source too, the definition is only a patch.
    if (path === '' && sourceRef.name === '') return [];
    if (['OCIRepository', 'Bucket'].includes(sourceRef.kind) || isForeign(sourceRef.name)) return [];
    const settings = pickSettings({ ...rest, namespace: targetNamespace });
    return readController(context, file, { path, isRecursive: true, settings }, includer);
  });
}

/**
 * We can't parse a Helm template of an Application, and a Helm values file has no `kind`. So we assume that these files
 * deploy every path that they mention.
 */
function readTemplates({ files, expand }: Context, file: string, documents: Parsed[]): Use {
  const starts = [0, ...documents.slice(1).map(({ document }) => document.range?.[0])];
  const paths = documents.flatMap(({ value }, index) => {
    const isObject = Settings.safeParse(value).data?.kind !== undefined;
    const source = isObject ? '' : (files.get(file) ?? '').slice(starts[index], starts[index + 1]);
    return CONTROLLER_KIND.test(source) ? (source.match(/(?<=\bpath["']?: +["']?)[^\s"',}]+/g) ?? []) : [];
  });
  const targets = paths.flatMap((path) => expand(resolve(path), true));
  return createUse(file, targets, { doubt: 'it may be a template, or the values for a template' });
}

/** Lists all includers in a repository. `parse` returns the documents of a file. */
export function listUses(tree: Tree, parse: (file: string) => Parsed[]): Use[] {
  const files = new Map(tree.files);
  const links = tree.links.map(([link, target]) => ({ link, target: resolve(dirname(link), target) }));
  // The paths in a linked kustomization start at the folder of the link.
  const linked = links.filter(({ link, target }) => isKustomization(link) && files.has(target));
  const context = {
    source: tree.source,
    files,
    expand: createExpander([...files.keys(), ...linked.map(({ link }) => link)]),
  };
  const paths = [...files.keys()];
  const listWithin = (path: string) => paths.filter((file) => isWithin(path, file));
  const definitions = paths
    .filter((file) => !isKustomization(file) && CONTROLLER_KIND.test(files.get(file) ?? ''))
    .map((file): [string, Parsed[]] => [file, parse(file)]);
  return [
    ...paths.filter(isKustomization).map((file) => readKustomization(context, file, parse(file))),
    ...linked.map(({ link, target }) => readKustomization(context, link, parse(target))),
    ...readControllers(context, definitions),
    ...definitions.map(([file, documents]) => readTemplates(context, file, documents)),
    ...links.map(({ link, target }) => createUse(link, listWithin(target), { doubt: 'it is a symbolic link' })),
    ...paths.filter(isChart).map((chart) => {
      const templates = listWithin(resolve(dirname(chart), 'templates'));
      return createUse(chart, templates, { doubt: 'a Helm chart may be installed several times' });
    }),
  ];
}
