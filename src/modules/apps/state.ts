import * as z from 'zod';
import type { HostAnswer } from '../contract/checks.ts';
import { flag, groups, readReport, readReports, text, wholeNumber, type Report } from '../shared/facts.ts';
import type { Site } from '../shared/roles.ts';
import type { App } from './manifests.ts';

const API = { program: 'Kubernetes', key: 'api', facts: {} };

const Deployment = z.object({
  /** Numbers of pods. */
  wanted: wholeNumber,
  ready: wholeNumber,
  pods: wholeNumber,
  /** On how many nodes they are. */
  nodes: wholeNumber,
  /** Its rollout is complete. */
  whole: flag(),
  image: text,
});

/** Only pods that are not ready or have restarted are reported. */
const Pod = z.object({
  name: text,
  /** Why it doesn't run, or `none`. */
  reason: text,
  restarts: wholeNumber,
  /** Seconds; negative when the clock of its node is ahead. */
  unready: text.regex(/^-?\d{1,15}$/).transform(Number),
});
export type Pod = z.infer<typeof Pod>;

const Endpoints = z.object({ ready: wholeNumber });

const keys = text.transform((fact) => fact.split(','));

/** What each master reports about each app: a list of objects of one kind. */
export interface AppFacts<Item> {
  toKey: (app: App) => string;
  masters: Report<Record<string, Item[]>>[];
}

/** The fact with the HTTP status of an app through a worker or load balancer. */
export const toWayKey = (way: string, { name }: App): string => `way.${way}.${name}`;

/** The apps as the masters report them. */
export function readState(site: Site<'masters' | 'workers'>, answers: readonly HostAnswer[]) {
  const { platform } = site;
  const { apps } = platform;

  /** These facts come from the API, though their names don't say so. */
  const readFromApi = <Shape extends z.ZodRawShape>(facts: Shape) =>
    site.masters.map((host) => ({
      ...readReport({ facts }, host, answers),
      problem: readReport(API, host, answers).problem,
    }));

  const readEachApp = <Item>(kind: string, item: z.ZodType<Item>): AppFacts<Item> => {
    const toKey = ({ name }: App): string => `${kind}.${name}`;
    const list: z.ZodType<Item[]> = text.transform((fact) => (fact === 'none' ? '' : fact)).pipe(groups(item));
    return { toKey, masters: readFromApi(Object.fromEntries(apps.map((app) => [toKey(app), list]))) };
  };

  const workers = site.workers.map(({ name }) => name);
  const balancers = platform.loadBalancers.public.map(({ name }) => name);
  const wayKeys = [...workers, ...balancers].flatMap((way) => apps.map((app) => toWayKey(way, app)));
  return {
    platform,
    apps,
    workers,
    balancers,
    deployments: readEachApp('deployment', Deployment),
    pods: readEachApp('pods', Pod),
    endpoints: readEachApp('endpoints', Endpoints),
    configurations: readFromApi({ 'apps.configuration': keys, 'apps.secret': keys }),
    requests: readReports({ facts: Object.fromEntries(wayKeys.map((key) => [key, text])) }, site.masters, answers),
  };
}

export type State = ReturnType<typeof readState>;
