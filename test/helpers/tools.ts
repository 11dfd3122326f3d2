import { spawnSync } from 'node:child_process';
import { describe } from '@jest/globals';
import { isAvailable, type CondaPackages } from './conda.ts';

/** `describe` if these programs are installed (as in CI), else `describe.skip`. */
export function describeWith(...programs: readonly string[]) {
  const isInstalled = (program: string) => spawnSync(program, ['--version']).error === undefined;
  return programs.every(isInstalled) ? describe : describe.skip;
}

/** `describe` if the Python that scripts use is installed with these libraries (as in CI), else `describe.skip`. */
export function describeWithPython(...libraries: readonly string[]) {
  const { status } = spawnSync('/usr/bin/python3', ['-Ic', `import ${['sys', ...libraries].join(', ')}`]);
  return status === 0 ? describe : describe.skip;
}

/** `describe` if these packages are installed or micromamba can install them (as in CI), else `describe.skip`. */
export function describeWithConda(packages: CondaPackages) {
  return isAvailable(packages) ? describe : describe.skip;
}
