import { useEffect, useState } from 'react';
import { Sentence } from './blocks.tsx';
import { useWorkspace } from './workspace.ts';

/** `done` is in the message that shows that the step has worked. */
type Step = readonly [title: string, text: string, done?: string];

const STORY: Step[] = [
  ['See how things are', 'You are Olga, and run a shop. Type `/keybuzz status` in #ops.', 'services are healthy'],
  [
    'Plan a deploy',
    'The shop needs object storage. Type `/keybuzz deploy minio`, and read the plan in its thread.',
    'Approve deploy of minio?',
  ],
  [
    'Approve it',
    "You can't approve your own run. Under Act as, select Anne Approver, then click Approve.",
    'Deployed minio',
  ],
  [
    'Repair a replica',
    'Under Simulate failures, leave a PostgreSQL replica behind. Click Plan repair in the alert, and approve it as someone else.',
    'Repaired postgresql',
  ],
  [
    'Release a bad version',
    'Type `/keybuzz release shop/api 2.0`, and approve it as someone else. It crashes, and is rolled back.',
    'failed and was rolled back',
  ],
  [
    'Get the data back',
    'Its migration has dropped a column. Type `/keybuzz restore postgresql --at 5m`. Two other people must approve that.',
    'Restored postgresql',
  ],
  ['Try more', '`/keybuzz failover postgresql`, `/keybuzz update all`, or `/keybuzz help` for the rest.'],
];

const FIRST_DAY: Step[] = [
  [
    'Trust the hosts',
    'Type `/keybuzz enroll all`. Under Act as, select Anne Approver, then click Approve.',
    'Enrolled ',
  ],
  [
    'See what runs',
    'Type `/keybuzz services`, then `/keybuzz services redis-01` and `/keybuzz logs redis-01 redis`.',
    'Log of redis',
  ],
  [
    'Adopt Redis',
    'Type `/keybuzz adopt redis`. The plan in its thread shows what is wrong. Approve it as someone else.',
    'Adopted redis',
  ],
  [
    'Repair its HAProxy',
    '`/keybuzz failover redis` is refused. Type `/keybuzz deploy redis` and approve it.',
    'Deployed redis',
  ],
  [
    'Fail over',
    'Type `/keybuzz failover redis` again. The result shows for how long writes stopped.',
    'Failed over redis',
  ],
  [
    'Get an alert',
    'Under Simulate failures, stop Qdrant on vector-db-01. Restart it from the alert.',
    'Restarted qdrant',
  ],
  [
    'Set up backups',
    'Type `/keybuzz adopt postgresql`, then `/keybuzz deploy backup`. Approve each as someone else.',
    'Deployed backup',
  ],
  ['Update all hosts', 'Type `/keybuzz update all`, and approve it as someone else. One message follows all 52 hosts.'],
];

const STEPS = location.hash === '#first-day' ? FIRST_DAY : STORY;

const SEEN_KEY = `keybuzz-tour${location.hash}`;

function isSeen(): boolean {
  return localStorage.getItem(SEEN_KEY) !== null;
}

/** An optional tour, shown at the top of the page. */
export function Tour() {
  const [at, setAt] = useState(isSeen() ? STEPS.length : 0);
  const messages = Object.values(useWorkspace().seen.messages).flat();
  const reached = 1 + STEPS.findLastIndex(([, , done]) => done && messages.some(({ text }) => text.includes(done)));
  useEffect(() => setAt((old) => Math.max(old, reached)), [reached]);
  const step = STEPS[at];
  const go = (to: number) => {
    if (to >= STEPS.length) localStorage.setItem(SEEN_KEY, 'yes');
    setAt(to);
  };
  if (step === undefined) {
    return (
      <button type="button" className="plain" onClick={() => go(0)}>
        Tour
      </button>
    );
  }
  const [title, text] = step;
  return (
    <aside className="tour" aria-label="Tour">
      <p>
        <strong>
          {at + 1}/{STEPS.length} {title}
        </strong>{' '}
        <Sentence text={text} />
      </p>
      <div>
        {at > 0 && (
          <button type="button" className="button" onClick={() => go(at - 1)}>
            Back
          </button>
        )}
        <button type="button" className="button primary" onClick={() => go(at + 1)}>
          {at + 1 === STEPS.length ? 'Done' : 'Next'}
        </button>
        {at + 1 < STEPS.length && (
          <button type="button" className="button" onClick={() => go(STEPS.length)}>
            Skip tour
          </button>
        )}
      </div>
    </aside>
  );
}
