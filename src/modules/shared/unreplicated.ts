import { listNames } from '../../core/text.ts';
import type { Unreplicated } from '../contract/checks.ts';
import { text, type Report } from './facts.ts';
import { warn, type Assessment, type Finding } from './findings.ts';

/** A plan names at most this many objects of one kind on one node. The status scripts send a few more. */
const NAMED_MAX = 10;

/** Enough for the names of a database, a schema and a table together. */
const NAME_CHARS_MAX = 200;

/** The name of an object in a database. Users choose it, so it must not pass for markup or for a sentence of ours. */
export const objectName = text.transform((name) => name.slice(0, NAME_CHARS_MAX).replace(/[^\p{L}\p{N}_.$-]/gu, '?'));

/** Objects of one kind that a node has, and that its successor would lack. */
export interface Objects {
  /** In the singular: "replication slot". */
  kind: string;
  names: readonly string[];
  /** Returns the status's warning. It takes a phrase such as "the replication slots a and b". */
  state: (objects: string) => string;
  /** Says what happens to the objects when the node leaves, in the future tense. */
  effect: (objects: string) => string;
  /** What a person has to do, in sentences. */
  fix: string;
}

/** What was found on one node. */
export interface Holdings {
  node: Report<unknown>;
  objects: Objects[];
  /** False if the node could not list everything. */
  isComplete: boolean;
}

function toWarning({ kind, names, state, fix }: Objects): Finding {
  const shown = names.length > NAMED_MAX ? `${names.slice(0, 3).join(', ')} and many more` : listNames(names);
  return warn(state(`the ${kind}${names.length > 1 ? 's' : ''} ${shown}`), { fix });
}

function listForPlan({ kind, names, effect }: Objects): Omit<Unreplicated, 'host'>[] {
  const named = names
    .slice(0, NAMED_MAX)
    .map((name) => ({ name: `${kind} ${name}`, text: effect(`the ${kind} ${name}`) }));
  const more = `more ${kind}s`;
  return names.length > NAMED_MAX ? [...named, { name: more, text: effect(more) }] : named;
}

/**
 * Answers the check `replicated` by what these nodes have. An incomplete list is a warning that says so. As `unknown`, a
 * locked table or a huge catalog would raise an alert and block every deploy, although the cluster works.
 */
export function assessHoldings(all: readonly Holdings[], fixIfIncomplete: string): Assessment {
  const assessed = all.map(({ node: { host, problem }, objects, isComplete }) => {
    const found = objects.filter(({ names }) => names.length > 0);
    const doubt = `It is unknown whether ${host.name} has ${found.length > 0 ? 'more ' : ''}data that the other nodes lack`;
    const listed = [
      ...found.flatMap(listForPlan),
      ...(isComplete ? [] : [{ name: 'any data that could not be listed', text: doubt }]),
    ];
    return {
      findings: problem ?? [found.map(toWarning), !isComplete && warn(doubt, { fix: fixIfIncomplete })],
      unreplicated: listed.map((one) => ({ host: host.name, ...one })),
    };
  });
  const unreplicated = assessed.flatMap((one) => one.unreplicated);
  return {
    findings: assessed.map(({ findings }) => findings),
    value: { ok: assessed.filter((one) => one.unreplicated.length === 0).length, of: all.length },
    unreplicated,
  };
}
