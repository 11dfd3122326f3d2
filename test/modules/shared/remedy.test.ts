import { expect, it } from '@jest/globals';
import type { CheckResult } from '../../../src/modules/contract/checks.ts';
import { findRemedy, type Remedy } from '../../../src/modules/contract/remedy.ts';

const words = { title: '', failure: '', criterion: '' };
const module = {
  name: 'db',
  checks: [
    { ...words, id: 'setting' },
    { ...words, id: 'lag', isBeyondDeploy: true as const, gates: ['restart' as const] },
  ],
  operations: { deploy: () => [] },
};

const failed = (check: string, more: Partial<CheckResult> = {}): CheckResult => ({
  check,
  answer: 'fail',
  value: '',
  text: '',
  ...more,
});
const node = { service: 'DB', host: 'db-01' };
const stopped = failed('lag', { stopped: [node] });
const repair = { name: 'rebuild', target: 'db-01' };

it.each<[string, CheckResult[], Remedy]>([
  ['a deploy for a wrong setting', [failed('setting')], { kind: 'configuration', command: 'deploy db' }],
  ['a deploy for a stopped node', [stopped], { kind: 'configuration', command: 'deploy db' }],
  ['nothing for what no deploy changes', [failed('lag')], {}],
  ['nothing for a setting that fails along with the cluster', [failed('lag'), failed('setting')], {}],
  [
    'a deploy if that setting is the cause',
    [failed('lag'), failed('setting', { cause: 'It is off' })],
    { kind: 'configuration', command: 'deploy db' },
  ],
  [
    'a restart instead of a deploy while a host is away',
    [{ ...stopped, isPartial: true }],
    { kind: 'service-restart', command: 'services db-01' },
  ],
  [
    'the fix of the cause behind an outage',
    [{ ...stopped, cause: 'No writes', isOutage: true }, failed('peers', { cause: 'It is cut off', fix: 'Mend it.' })],
    { kind: 'service-restart', command: 'services db-01', fix: 'Mend it.' },
  ],
  [
    'nothing for a hung service while a host is away',
    [failed('setting', { stopped: [{ ...node, isHung: true }], isPartial: true })],
    {},
  ],
  ['nothing for what is unknown', [failed('setting', { answer: 'unknown' })], {}],
  [
    'a restart for a hung node',
    [failed('setting', { stopped: [{ ...node, isHung: true }] })],
    { kind: 'service-restart', command: 'services db-01' },
  ],
  [
    'the repair that a check names',
    [failed('setting'), failed('lag', { repair })],
    { kind: 'named-repair', command: 'repair db db-01' },
  ],
  [
    "a warning's repair only while nothing fails",
    [stopped, failed('slot', { answer: 'warn', repair })],
    { kind: 'configuration', command: 'deploy db' },
  ],
  [
    'neither deploy nor repair while the disk is the cause',
    [{ ...stopped, cause: "It can't start", repair }, failed('disk', { cause: 'It is full', fix: 'Free some space.' })],
    { kind: 'service-restart', command: 'services db-01', fix: 'Free some space.' },
  ],
])('offers %s', (_, results, remedy) => {
  expect(findRemedy(module, results)).toEqual(remedy);
});
