import type { Contents } from '../../src/git/manifests.ts';
import type { Tree } from '../../src/git/reader/contract.ts';
import { readTree } from '../../src/git/reader/read.ts';

/** The files of a repository by their paths. A symbolic link is `{ link: target }`. */
export type Files = Record<string, string | { link: string }>;

/** The URL of the repository in these tests. */
export const URL = 'git@git.example.org:ops/manifests.git';

/** A Deployment whose image is in line 8. */
export const manifest = ({
  metadata = 'name: api, namespace: shop',
  image = 'registry.test/api:1.8',
} = {}) => `kind: Deployment
metadata: { ${metadata} }
spec:
  template:
    spec:
      containers:
        - name: web
          image: ${image}
`;

/** These files as the reader gets them. */
export function toTree(files: Files, path = '.'): Tree {
  const tree: Tree = { source: { url: URL, branch: 'main', path }, files: [], links: [] };
  for (const [file, content] of Object.entries(files)) {
    if (typeof content === 'string') tree.files.push([file, content]);
    else tree.links.push([file, content.link]);
  }
  return tree;
}

/** Reads these files like `readManifests`, but without the time that a process takes to start. */
export function toContents(files: Files): Contents {
  const tree = toTree(files);
  const read = readTree(tree, () => undefined);
  return { files: new Map(tree.files), lines: read.lines, manifests: new Map(read.files) };
}
