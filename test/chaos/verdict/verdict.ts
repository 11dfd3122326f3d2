import { listBodies, duplicates, type Evidence } from './evidence.ts';
import { checkOrder, checkWork } from './verdict-work.ts';

/** True if the plan has a clean-up step. Such a run may fail, but must not leave the service stopped. */
function hasCleanUp({ events }: Evidence): boolean {
  const steps = listBodies(events, 'run.requested').flatMap(({ plan }) => plan.steps);
  return steps.some((step) => step.kind === 'script' && step.always === true);
}

/** The run ended as ok, or as failed if it has a clean-up step and work on a disturbed host failed or is unknown. */
function checkEnding(evidence: Evidence): string[] {
  const { runId, events, disturbedHosts } = evidence;
  const last = events.at(-1)?.body;
  if (last?.type !== 'run.ended') return [`run ${runId} is stuck: its last event is ${last?.type ?? 'none'}`];
  const pauses = listBodies(events, 'run.paused').map(({ reason }) => reason);
  const violations: string[] = [];
  if (disturbedHosts.length === 0 && pauses.length > 0)
    violations.push(`it was paused though every host answered: ${pauses.join('; ')}`);
  if (last.ending === 'ok') return violations;
  const bad = listBodies(events, 'host.finished').filter(({ outcome }) => outcome !== 'ok');
  const isExpected = last.ending === 'failed' && hasCleanUp(evidence) && bad.length > 0 && disturbedHosts.length > 0;
  return isExpected ? violations : [...violations, `run ${runId} ended ${last.ending}: ${last.reason}`];
}

function checkLog(evidence: Evidence): string[] {
  const { events, firstBrokenEvent } = evidence;
  const violations: string[] = [];
  if (firstBrokenEvent !== undefined) violations.push(`the chain of the log breaks at event ${firstBrokenEvent}`);
  violations.push(...checkEnding(evidence));
  const listKeys = (type: 'host.started' | 'host.finished') =>
    listBodies(events, type).map(({ step, host, attempt }) => `${type} of ${step} on ${host}, attempt ${attempt}`);
  const twice = [...duplicates(listKeys('host.started')), ...duplicates(listKeys('host.finished'))];
  return [...violations, ...twice.map((key) => `the log has ${key} twice`)];
}

/** Approval was requested once and given once, by somebody who clicked. */
function checkApproval({ events, approvers }: Evidence): string[] {
  const asked = listBodies(events, 'approval.requested').length;
  const given = listBodies(events, 'approval.given').map(({ person }) => person.slack ?? person.id);
  const violations: string[] = [];
  if (asked !== 1) violations.push(`approval was asked for ${asked} times`);
  if (given.length !== 1) violations.push(`approval was given ${given.length} times: ${given.join(', ')}`);
  const strangers = given.filter((person) => !approvers.includes(person));
  return [...violations, ...strangers.map((person) => `${person} approved without a click`)];
}

function checkSlack({ slack }: Evidence): string[] {
  const { roots, wantedRoot, notes, wantedNotes } = slack;
  const violations: string[] = [];
  if (roots.length !== 1) violations.push(`Slack shows ${roots.length} messages of the run`);
  if (!roots.includes(wantedRoot)) violations.push(`the message in Slack does not show the last state: ${wantedRoot}`);
  const missing = wantedNotes.filter((key) => !notes.includes(key));
  const odd = notes.filter((key) => !wantedNotes.includes(key));
  if (missing.length > 0) violations.push(`the thread lacks notes: ${missing.join(', ')}`);
  if (odd.length > 0) violations.push(`the thread has notes of no event: ${odd.join(', ')}`);
  return [...violations, ...duplicates(notes).map((key) => `the thread has the note ${key} twice`)];
}

/** Checks everything that must be true for every run, whatever the faults. Returns what is wrong. */
export function checkRun(evidence: Evidence): string[] {
  return [
    ...checkLog(evidence),
    ...checkWork(evidence),
    ...checkOrder(evidence),
    ...checkApproval(evidence),
    ...evidence.locks.map((lock) => `after the end ${lock}`),
    ...evidence.stopped.map((host) => `the service that was stopped on ${host} does not run again`),
    ...checkSlack(evidence),
  ];
}
