import { basename, join } from 'node:path';
import type { ManifestImage } from '../../modules/contract/apps.ts';

// What the worker and the reader of the manifests send each other, as JSON.

/** The files of one commit that the reader needs. Each path starts at the root of the repository. */
export interface Tree {
  /** The setting `apps.git` of platform.yaml. */
  source: { url: string; branch: string; path: string };
  /** The path and text of each file that is a manifest, or that may use one. */
  files: [string, string][];
  /** The path and target of each symbolic link. */
  links: [string, string][];
}

/** Where a manifest names an image. */
export interface ImageLine extends ManifestImage {
  /** The number of the line, from 1. */
  number: number;
  /** Where the image starts in the file's text. Undefined if it isn't written out there, or is inside a YAML anchor. */
  offset: number | undefined;
  /** The indexes of the container's object in `Manifest.objects`, and of the container in that object. */
  position: [number, number];
  /** The name of the overlay that replaces this image, or else empty. */
  overriddenIn: string;
}

/** Something in the repository that uses a file, such as a kustomization or an Argo CD Application. */
export interface Includer {
  /** What messages call the includer. */
  name: string;
  /** The namespace into which the includer moves what it deploys, or else empty. */
  namespace: string;
  /** The namespace for objects that name none, or else empty. */
  defaultNamespace: string;
  /** True for Argo CD and Flux, which apply the file themselves. */
  isController: boolean;
  /** True if the includer changes more than namespaces and images. */
  isPatching: boolean;
  /** Why the includer may deploy the file as another app, as a clause such as "it has namePrefix". Else empty. */
  doubt: string;
}

/** A file that names images. */
export interface Manifest {
  /** The file's objects as a JSON array, or undefined if one of its documents is invalid. */
  objects: string | undefined;
  /** The includers through which the file is deployed, the nearest first. */
  chain: Includer[];
  /** The names of the includers at the first place where the chain forks. Empty if it doesn't fork. */
  fork: string[];
}

/** All that the worker knows about the manifests of one commit. */
export interface Manifests {
  /** The images of all Deployments, StatefulSets and DaemonSets below `apps.git.path`. */
  lines: ImageLine[];
  /** The path and description of each file that `lines` names. */
  files: [string, Manifest][];
}

/** The reader prints this and a file's name on stderr before it parses the file. */
export const PARSING = 'parsing ';

/** Matches every file that defines something of Argo CD or Flux, or has Helm values for that. It is also valid for `git grep -E`. */
export const CONTROLLER_KIND = /kind["']?: *["']?(Application|Kustomization|GitRepository)|repoURL/;

/** Whether a file has the extension of YAML. */
export const isYaml = (file: string): boolean => /\.ya?ml$/.test(file);

/** Whether a file has one of the three names that Kustomize looks for. */
export const isKustomization = (file: string): boolean =>
  ['kustomization.yaml', 'kustomization.yml', 'Kustomization'].includes(basename(file));

/** Whether a file makes its folder a Helm chart. */
export const isChart = (file: string): boolean => basename(file) === 'Chart.yaml';

/** Joins the parts of a path, and normalises the result like a path of Git. The root is `.`. */
export const resolve = (...parts: string[]): string => join('.', ...parts).replace(/\/$/, '');

/** Whether a file is this path or lies below it. Both are normalised, and the root is `.`. */
export const isWithin = (path: string, file: string): boolean =>
  path === '.' || file === path || file.startsWith(`${path}/`);
