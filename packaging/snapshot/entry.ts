// What is already loaded when `help` and `status` start.
import '../../src/cli/main.ts';
import '../../src/jobs/engine.ts';
