import type { CredentialSpec } from '../contract/module.ts';

/** A deployed cluster has only the first: its names are in platform.yaml, and root needs no password. */
export const CREDENTIALS: readonly CredentialSpec[] = [
  { name: 'APP_PASSWORD', bytes: 32, importedFrom: 'mariadb.env:MARIADB_APP_PASSWORD', files: [] },
  { name: 'APP_USER', isName: true, importedFrom: 'mariadb.env:MARIADB_APP_USER', files: [] },
  { name: 'APP_DATABASE', isName: true, importedFrom: 'mariadb.env:MARIADB_DB', files: [] },
  { name: 'ROOT_PASSWORD', importedFrom: 'mariadb.env:MARIADB_ROOT_PASSWORD', files: [] },
];
