import * as z from 'zod';
import { readVerb } from '../../../../src/commands/define/run-verbs.ts';
import { HOST } from '../../../../src/commands/grammar/parameters.ts';
import { planHostRead } from '../../../../src/commands/planning/one-host.ts';
import { code, join, say } from '../../../../src/presenters/message/rich-text.ts';

export const kernel = readVerb({
  name: 'kernel',
  section: 'inspect',
  summary: 'Show which kernel a host runs',
  parameters: { host: HOST },
  examples: ['kernel redis-01'],
  plan: ({ host }, sources, command) =>
    planHostRead({ ...command, host }, sources, {
      id: 'kernel',
      title: 'Read the version of the kernel',
      script: 'status-kernel.sh',
      timeoutSeconds: 30,
    }),
  facts: z.object({ version: z.string().min(1) }),
  answer(_, found) {
    const versions = found.map(({ host, facts }) => say`${host} runs Linux ${code(facts.version)}`);
    return { title: join(versions, ', ') };
  },
});
