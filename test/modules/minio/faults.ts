import type { Fault } from '../answers.ts';
import { seen, VERSION } from './cluster.ts';

/** Each fault, the facts that hosts report then, and exactly the checks that must report it. */
export const FAULTS: readonly [what: string, faults: Fault[], reported: string[]][] = [
  ['a node that is not live', [['minio-02', { 'minio.live': '503' }]], ['live: fail']],
  [
    'a stopped node',
    [['minio-02', { minio: 'stopped', 'minio.live': '', 'minio.servers': '' }]],
    ['live: fail', 'quorum: fail', 'maintenance: fail', 'drives: fail', 'healing: unknown', 'one-cluster: fail'],
  ],
  ['no quorum for writes', [['minio-01', { 'minio.write': '503' }]], ['quorum: fail']],
  ['no quorum for reads', [['minio-03', { 'minio.read': '503' }]], ['quorum: fail']],
  ["a node that can't be spared", [['minio-02', { 'minio.maintenance': '412' }]], ['maintenance: fail']],
  [
    'a node that another one sees offline',
    [['minio-01', { 'minio.servers': seen({ 'minio-03': { state: 'offline', ok: '0', version: 'none' } }) }]],
    ['drives: fail', 'healing: unknown'],
  ],
  [
    'a drive offline',
    [['minio-01', { 'minio.servers': seen({ 'minio-03': { ok: '0' } }) }]],
    ['drives: fail', 'healing: unknown'],
  ],
  [
    'a node without drives',
    [['minio-01', { 'minio.servers': seen({ 'minio-03': { ok: '0', all: '0' } }) }]],
    ['drives: fail', 'healing: unknown'],
  ],
  [
    'a node that is not in the inventory',
    [
      [
        'minio-02',
        { 'minio.servers': `${seen()} host=minio-09.keybuzz.io,state=online,version=${VERSION},ok=1,all=1,healing=0` },
      ],
    ],
    ['drives: fail', 'healing: unknown'],
  ],
  ['two parities', [['minio-02', { 'minio.parity': '0' }]], ['drives: fail', 'healing: unknown']],
  [
    'no parity',
    ['minio-01', 'minio-02', 'minio-03'].map((host): Fault => [host, { 'minio.parity': '0' }]),
    ['drives: warn'],
  ],
  [
    'a drive that is being healed',
    [['minio-02', { 'minio.servers': seen({ 'minio-01': { healing: '1' } }) }]],
    ['healing: warn'],
  ],
  ['a drive that belongs to root', [['minio-02', { 'minio.unowned': 'yes' }]], ['drives: fail', 'healing: unknown']],
  ['a node that was away', [['minio-01', { 'minio.healed': 'no' }]], ['maintenance: fail', 'healing: fail']],
  [
    'a heal through another node',
    [
      ['minio-01', { 'minio.healed': 'no' }],
      ['minio-03', { 'minio.healed': 'yes' }],
    ],
    [],
  ],
  [
    'a ServerInfo that is late',
    [['minio-01', { 'minio.info': 'silent', 'minio.servers': '' }]],
    ['drives: unknown', 'healing: unknown', 'one-cluster: unknown'],
  ],
  ['a node of another cluster', [['minio-03', { 'minio.deployment': 'another' }]], ['one-cluster: fail']],
  [
    'another version',
    [['minio-01', { 'minio.servers': seen({ 'minio-02': { version: '2025-10-15T17:29:55Z' } }) }]],
    ['one-cluster: fail'],
  ],
  ['an S3 endpoint that rejects our password', [['minio-01', { entry: 'wrong-password' }]], ['entry: unknown']],
  ['an S3 endpoint that does not listen', [['minio-01', { entry: 'stopped' }]], ['entry: fail']],
  ['an S3 endpoint that accepts unsigned requests', [['minio-01', { 'entry.unsigned': '200' }]], ['entry: fail']],
  ['an unknown name', [['minio-02', { 'dns.minio-03.keybuzz.io': ' ' }]], ['dns-records: fail']],
  ['a name with the wrong address', [['minio-02', { 'dns.minio-03.keybuzz.io': '127.0.1.1' }]], ['dns-records: fail']],
  [
    'an S3 endpoint without one of the nodes',
    [['minio-02', { 'dns.s3.keybuzz.io': '10.0.0.131,10.0.0.132' }]],
    ['dns-records: fail'],
  ],
  ['a nearly full disk', [['minio-02', { 'disk.used': '80' }]], ['disk: warn']],
  ['a read-only disk', [['minio-02', { 'disk.read-only': '/opt' }]], ['disk: fail']],
  ['a full disk', [['minio-02', { 'disk.used': '95' }]], ['disk: fail']],
  ["a drive on the system's file system", [['minio-02', { 'disk.own': 'no' }]], ['disk: warn']],
];
