import { availableParallelism } from 'node:os';

/** Folders of the suites that `npm test` skips: slow, or they need more than Node and redis-server. */
const SUITES = { flow: ['flow'], browser: ['browser'], chaos: ['attack', 'chaos', 'scale'], fleet: ['fleet'] };

const suite = process.env.KEYBUZZ_SUITE;
const slow = `(${Object.values(SUITES).flat().join('|')})`;

export default {
  ...(suite === undefined
    ? {
        testMatch: ['<rootDir>/test/**/*.test.ts'],
        testPathIgnorePatterns: ['/node_modules/', `<rootDir>/test/${slow}/`],
      }
    : {
        testMatch: SUITES[suite].map((folder) => `<rootDir>/test/${folder}/**/*.test.ts`),
      }),
  globalSetup: '<rootDir>/test/jest/build.js',
  runtime: '<rootDir>/test/jest/runtime.cjs',
  transform: {},
  testEnvironment: `<rootDir>/test/jest/${suite === 'fleet' ? 'fleet-environment' : 'environment'}.js`,
  testTimeout: suite === 'fleet' ? 1_200_000 : 120_000,
  // Most test files mostly wait, but those of a suite start many processes.
  maxWorkers: suite === undefined ? 2 * availableParallelism() : { flow: 3, browser: 2, chaos: 3, fleet: 1 }[suite],
  reporters: ['default', ...(suite === undefined ? ['<rootDir>/test/jest/left-out.js'] : [])],
};
