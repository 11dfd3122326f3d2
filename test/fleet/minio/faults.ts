import type { InjectedFault, Fixture, FaultTable } from '../injected.ts';

export const DRIVE = '/opt/keybuzz/minio/data/drive1';

const ENTRY = 's3\\.keybuzz\\.io';

/** Faults of MinIO: how to inject and undo each, and the checks that must notice it. */
const FAULTS: readonly InjectedFault[] = [
  {
    title: 'a node stopped',
    on: 'minio-02',
    make: 'systemctl stop minio',
    undo: 'systemctl start minio',
    turns: {
      live: 'fail',
      quorum: 'fail',
      maintenance: 'fail',
      drives: 'fail',
      healing: 'unknown',
      'one-cluster': 'fail',
    },
  },
  {
    title: 'a node restarted by hand',
    on: 'minio-03',
    turns: { maintenance: 'fail', healing: 'fail' },
    make: 'systemctl restart minio',
    undo: 'true',
  },
  {
    title: 'a drive gone',
    on: 'minio-03',
    turns: { maintenance: 'fail', drives: 'fail', healing: 'unknown' },
    make: `mv ${DRIVE} ${DRIVE}.aside`,
    undo: `mv ${DRIVE}.aside ${DRIVE}`,
  },
  {
    title: 'one address of the S3 endpoint missing',
    on: 'minio-02',
    turns: { 'dns-records': 'fail' },
    make: `sed -i '/10.0.0.134 ${ENTRY}/s/^/#/' /etc/hosts`,
    undo: "sed -i 's/^#//' /etc/hosts",
  },
  {
    title: 'the S3 endpoint resolves to a host without MinIO',
    on: 'minio-01',
    turns: { entry: 'fail', 'dns-records': 'fail' },
    make: `sed -i '/ ${ENTRY}/s/^/#/' /etc/hosts && echo '10.0.0.250 s3.keybuzz.io' >>/etc/hosts`,
    undo: `sed -i -e '/10.0.0.250 ${ENTRY}/d' -e 's/^#//' /etc/hosts`,
  },
];

const test = 'test/modules/minio/assess.test.ts';

const FIXTURES: readonly Fixture[] = [
  { check: 'one-cluster', test, because: 'all take one program from one mirror' },
  { check: 'disk', test, because: 'a full drive would fill the whole host' },
  { check: 'end-of-life', test, because: 'every MinIO version is at its end of life' },
];

export const MINIO_TABLE: FaultTable = {
  module: 'minio',
  unusual: { disk: 'warn', 'end-of-life': 'warn' },
  faults: FAULTS,
  fixtures: FIXTURES,
};
