import * as z from 'zod';
import { withoutFullStop } from '../../core/text.ts';
import type { Platform } from '../../inventory/index.ts';
import { AppSummary, ManifestImage, Pod, readExcerpts } from '../contract/apps.ts';
import type { HostReport } from '../contract/checks.ts';
import { GIT } from '../contract/plan.ts';
import { flag, groups, json, readReport, readReports, text, wholeNumber, type Report } from '../shared/facts.ts';
import type { Site } from '../shared/roles.ts';
import type { App } from './manifests.ts';

const API = { program: 'Kubernetes', key: 'api', facts: {} };

const Deployment = z.object({
  /** `wanted` and `ready` count the pods. */
  wanted: wholeNumber,
  ready: wholeNumber,
  /** The number of nodes on which the pods run. */
  nodes: wholeNumber,
  /** True if the rollout is complete. */
  complete: flag(),
  image: text,
});

/** The worst pod of an app that has a problem. `app` is empty for a pod that belongs to none. */
const TroubledPod = Pod.extend({ app: text });
export type TroubledPod = z.infer<typeof TroubledPod>;

/**
 * The certificate that the ingress serves for a host name. The state is `absent` if nothing accepts the connection, and
 * `none` if the TLS handshake fails.
 */
const Certificate = z.union([
  z.object({ host: text, state: z.enum(['absent', 'none']) }),
  z.object({ host: text, state: z.enum(['covered', 'uncovered']), days: z.number() }),
]);
export type Certificate = z.infer<typeof Certificate>;

const LISTS = {
  apps: json(z.array(AppSummary)),
  pods: json(z.array(TroubledPod)),
  certificates: json(z.array(Certificate)),
};

/**
 * The status script prints each app, pod and certificate as a fact of its own (see `report_list` in app_status.py).
 * This function joins them into one JSON list for each kind. If a list has arrived incomplete, its fact is an empty
 * string.
 */
function joinLists(report: HostReport): HostReport {
  const lists = Object.keys(LISTS).map((list): [string, string] => {
    const items = Object.entries(report.facts).flatMap(([key, item]) => (key.startsWith(`${list}.`) ? item : []));
    return [list, report.facts[list] === String(items.length) ? `[${items.join(',')}]` : ''];
  });
  return { ...report, facts: { ...report.facts, ...Object.fromEntries(lists) } };
}

/** The images that Git names, or else why they are unknown. */
function readGit(reports: readonly HostReport[]) {
  const { facts, reason = 'Git was not checked' } = reports.find(({ host }) => host === GIT) ?? {};
  return { images: json(z.array(ManifestImage)).safeParse(facts?.images).data, problem: withoutFullStop(reason) };
}

/** Whether platform.yaml has apps that could be deployed. */
export const isPinned = ({ apps }: Platform): boolean => apps.some(({ image }) => image !== '');

const Endpoints = z.object({ ready: wholeNumber });

const keys = text.transform((fact) => fact.split(','));

/** What each master reports about each app: a list of objects of one kind. */
export interface AppFacts<Item> {
  toKey: (app: App) => string;
  masters: Report<Record<string, Item[]>>[];
}

/** The fact with the HTTP status of an app through a worker or load balancer. */
export const toRequestKey = (via: string, { name }: App): string => `request.${via}.${name}`;

/** The apps as the masters report them. */
export function readState(site: Site<'masters' | 'workers'>, reported: readonly HostReport[]) {
  const { platform } = site;
  const reports = reported.map(joinLists);
  const isDeployed = reports.some(({ facts }) => (facts['own.configuration'] ?? 'none') !== 'none');
  const apps = isPinned(platform) || isDeployed ? platform.apps : [];

  /** These facts come from the API, though their names don't say so. */
  const readFromApi = <Shape extends z.ZodRawShape>(facts: Shape) =>
    site.masters.map((host) => ({
      ...readReport({ facts }, host, reports),
      problem: readReport(API, host, reports).problem,
    }));

  const readEachApp = <Item>(kind: string, item: z.ZodType<Item>): AppFacts<Item> => {
    const toKey = ({ name }: App): string => `${kind}.${name}`;
    const list: z.ZodType<Item[]> = text.transform((fact) => (fact === 'none' ? '' : fact)).pipe(groups(item));
    return { toKey, masters: readFromApi(Object.fromEntries(apps.map((app) => [toKey(app), list]))) };
  };

  const workers = site.workers.map(({ name }) => name);
  const balancers = platform.loadBalancers.public.map(({ name }) => name);
  const requestKeys = [...workers, ...balancers].flatMap((via) => apps.map((app) => toRequestKey(via, app)));
  const clusters = readFromApi(LISTS);
  return {
    platform,
    clusters,
    /** The apps of all namespaces, from the first master that has listed them. */
    all: clusters.find(({ known }) => known.apps !== undefined)?.known.apps,
    excerpts: reports.flatMap(({ facts }) => readExcerpts(facts)),
    git: readGit(reports),
    /**
     * The apps in platform.yaml. The list is empty if that file only has the default apps, and they were never
     * deployed.
     */
    apps,
    workers,
    balancers,
    deployments: readEachApp('deployment', Deployment),
    endpoints: readEachApp('endpoints', Endpoints),
    configurations: readFromApi({ 'own.configuration': keys, 'own.secret': keys }),
    requests: readReports({ facts: Object.fromEntries(requestKeys.map((key) => [key, text])) }, site.masters, reports),
  };
}

export type State = ReturnType<typeof readState>;
