import { useEffect, useState } from 'react';
import { Sentence } from './blocks.tsx';
import { useWorkspace } from './workspace.ts';

/** `done` is in the message that shows that the step has worked. */
type Step = readonly [title: string, text: string, done?: string];

const LAST_STEPS: Step[] = [
  [
    'Test a restore',
    '`/keybuzz status backup` shows how much you would lose now. Then type `/keybuzz validate backup postgresql`.',
    'Restore test of postgresql passed',
  ],
  [
    'Restore PostgreSQL',
    'Type `/keybuzz restore postgresql`, with `--at 1m` to go back a minute. Two other people must approve it.',
    'Restored postgresql',
  ],
  [
    'Adopt the apps',
    '`/keybuzz apps` lists them. Type `/keybuzz adopt k8s`, then `/keybuzz adopt apps`. Approve each as someone else.',
    'Adopted apps',
  ],
  [
    'Release an app',
    'Type `/keybuzz release shop/api 1.9`, and approve it as someone else. `/keybuzz rollback shop/api` goes back.',
    'Released shop/api',
  ],
  [
    'Release a bad version',
    'Type `/keybuzz release dev/api 2.0`: dev needs no approval. It crashes, and is rolled back.',
    'failed and was rolled back',
  ],
  [
    'Find out why a pod crashes',
    'Under Simulate failures, crash a pod. Type `/keybuzz status mailer`, `/keybuzz logs mailer`, then `/keybuzz restart mailer`.',
    'Restarted shop/mailer',
  ],
  ['Update all hosts', 'Type `/keybuzz update all`, and approve it as someone else. One message follows all 52 hosts.'],
];

const FROM_NOTHING: Step[] = [
  ['Check a service', 'Type `/keybuzz status redis` in #ops. Redis is not deployed yet.', 'Redis is not deployed yet'],
  [
    'Plan a deploy',
    'Type `/keybuzz deploy redis`. The plan is in its thread, followed by a request for approval.',
    'Approve deploy of redis?',
  ],
  ['Approve it yourself', "Click Approve. You can't, because it's your own run.", 'approve your own run'],
  [
    'Approve it as Anne',
    'Under Act as, select Anne Approver. Then click Approve. The thread has the result.',
    'Deployed redis',
  ],
  [
    'Resume a paused run',
    'Under Simulate failures, disconnect redis-02. Deploy redis again, reconnect the host, then click Resume.',
    'redis is up to date',
  ],
  [
    'Get an alert',
    'Under Simulate failures, kill RabbitMQ on queue-02. Click Plan a fix in the alert and approve it as someone else.',
    'Deployed rabbitmq',
  ],
  [
    'Set up backups',
    'Type `/keybuzz deploy postgresql`, then `/keybuzz deploy backup`. Approve each as someone else.',
    'Deployed backup',
  ],
  ...LAST_STEPS,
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
  ...LAST_STEPS,
];

const STEPS = location.hash === '#first-day' ? FIRST_DAY : FROM_NOTHING;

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
