// The program that `readManifests` starts. It gets a Tree on stdin, and prints the Manifests.
import { json } from 'node:stream/consumers';
import { PARSING, type Tree } from './contract.ts';
import { readTree } from './read.ts';

const tree = (await json(process.stdin)) as Tree;
const manifests = readTree(tree, (file) => process.stderr.write(`${PARSING}${file}\n`));
process.stdout.write(JSON.stringify(manifests));
