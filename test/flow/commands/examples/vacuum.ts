import { changeVerb, wordsFor } from '../../../../src/commands/define/run-verbs.ts';
import { HOST, BREAK_GLASS_FLAGS } from '../../../../src/commands/grammar/parameters.ts';
import { planHostChange } from '../../../../src/commands/planning/one-host.ts';

export const vacuum = changeVerb({
  name: 'vacuum',
  section: 'fix',
  summary: "Delete a host's old journal files",
  risk: 'disruptive',
  parameters: { host: HOST },
  flags: BREAK_GLASS_FLAGS,
  examples: ['vacuum redis-01'],
  plan: ({ host }, sources, command) =>
    planHostChange({ ...command, host }, sources, {
      id: 'vacuum',
      title: 'Delete old journal files',
      risk: 'disruptive',
      effect: 'Logs older than a week are lost',
      script: 'vacuum-journal.sh',
      timeoutSeconds: 120,
    }),
  words: wordsFor('vacuum of', 'Vacuuming', 'Vacuumed', 'Vacuum'),
});
