import { availableParallelism } from 'node:os';

const inFolders = (...folders) => folders.map((folder) => `**/test/${folder}/**/*.test.ts`);

/** The suites that `npm test` skips: slow, or they need more than Node and redis-server. */
const SUITES = {
  python: ['**/test/modules/**/*.python.test.ts'],
  flow: inFolders('flow'),
  browser: inFolders('browser'),
  chaos: inFolders('attack', 'chaos'),
  // Beside the dozens of processes of a chaos test, a worker of these tests would take two minutes just to start.
  scale: inFolders('scale'),
  fleet: inFolders('fleet'),
};

const suite = process.env.KEYBUZZ_SUITE;
const others = Object.values(SUITES).flatMap((patterns) => patterns.map((pattern) => `!${pattern}`));

export default {
  testMatch: suite === undefined ? ['<rootDir>/test/**/*.test.ts', ...others] : SUITES[suite],
  globalSetup: '<rootDir>/test/jest/build.js',
  runtime: '<rootDir>/test/jest/runtime.cjs',
  transform: {},
  // A missing snapshot fails its test. Only `-u` writes snapshots.
  ci: true,
  testEnvironment: `<rootDir>/test/jest/${suite === 'fleet' ? 'fleet-environment' : 'environment'}.js`,
  testTimeout: suite === 'fleet' ? 1_200_000 : 120_000,
  // Most test files mostly wait, but those of these suites start many processes.
  maxWorkers: { flow: 3, browser: 2, chaos: 3, scale: 2, fleet: 1 }[suite] ?? 2 * availableParallelism(),
  reporters: ['default', ...(suite === undefined ? ['<rootDir>/test/jest/left-out.js'] : [])],
};
