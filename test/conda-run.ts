import { spawnSync } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { install, NODE, RUFF } from './helpers/conda.ts';

// `conda-run.ts node|ruff COMMAND...`: runs a command with that program from conda-forge first in its PATH.

const [name, program = '', ...args] = process.argv.slice(2);
const packages = [NODE, RUFF].find((one) => one.name === name);
if (packages === undefined) throw new Error('Usage: conda-run.ts node|ruff COMMAND...');

const PATH = [join(await install(packages), 'bin'), process.env.PATH].join(delimiter);
const { status, error } = spawnSync(program, args, { stdio: 'inherit', env: { ...process.env, PATH } });
if (error !== undefined) throw error;
process.exitCode = status ?? 1;
