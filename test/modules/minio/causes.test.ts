import { expect, it } from '@jest/globals';
import { findCausal } from '../../../src/modules/contract/checks.ts';
import { assessAnswers, withFaults } from './cluster.ts';

it.each([
  ['A drive of minio-02 does not belong to the user minio', {}],
  ['/data is not mounted on minio-02', { 'disk.unmounted': '/data' }],
])('explains a drive that belongs to root: %s', (headline, facts) => {
  const results = assessAnswers(withFaults(['minio-02', { 'minio.unowned': 'yes', ...facts }]));
  expect(findCausal(results)?.cause).toBe(headline);
});
