/** For clients and between the nodes. minio.sh has the same, with the console's port. */
export const API_PORT = 9000;

/** Each drive is a directory `drive1`, `drive2`... in it, ideally a file system of its own. */
export const DATA = '/opt/keybuzz/minio/data';

/** Splits a name with digits before its first dot: `minio-`, `01`, `.example.org`. */
const NUMBERED = /^([^.]*?)(\d+)(\..*)?$/;

/** MinIO's short form of a list, `minio-0{1...3}.example.org`; undefined unless the names count up in their last digit. */
function shorten(names: readonly string[]): string | undefined {
  const parts = names.map((name) => NUMBERED.exec(name));
  const [first] = parts;
  if (first === null || first === undefined || names.length < 2) return undefined;
  const [, head = '', digits = '', tail = ''] = first;
  const stem = `${head}${digits.slice(0, -1)}`;
  const from = Number(digits.at(-1));
  const isRange = from + names.length <= 10 && names.every((name, at) => name === `${stem}${from + at}${tail}`);
  return isRange ? `${stem}{${from}...${from + names.length - 1}}${tail}` : undefined;
}

/** MINIO_VOLUMES: every drive of every node, by the nodes' DNS names. */
export function formatVolumes(names: readonly string[], drives: number): string {
  const url = (name: string, drive: number | string) => `http://${name}:${API_PORT}${DATA}/drive${drive}`;
  const range = shorten(names);
  if (range !== undefined) return url(range, drives === 1 ? 1 : `{1...${drives}}`);
  // MinIO makes a pool of each word that has a range, and a pool on one node is lost with that node.
  return names.flatMap((name) => Array.from({ length: drives }, (_, at) => url(name, at + 1))).join(' ');
}
