import { listNames } from '../../core/text.ts';
import { text, type ReportOn } from './facts.ts';
import { cause, type Findings } from './findings.ts';

/** What `report_cut_off` reports. */
export const NETWORK = {
  key: 'network',
  facts: {
    /** The port on which no other node of the cluster responds, not even with a refusal. */
    'cut-off': text.optional(),
  },
};

export type NetworkReport = ReportOn<typeof NETWORK>;

/** What to do about a node that is cut off. */
export const adviseOnNetwork = (port: string): string => `Check the private network and the firewalls (port ${port}).`;

/** The nodes that can't reach hosts which the worker can. */
export function testNetwork(nodes: readonly NetworkReport[]): Findings {
  return nodes.map(({ label, known: { 'cut-off': port } }) => {
    const others = nodes.filter((other) => other.label !== label && other.problem === undefined);
    if (port === undefined || others.length === 0) return undefined;
    const names = listNames(others.map((other) => other.label));
    return cause(`${label} is cut off: it can't reach ${names}`, { fix: adviseOnNetwork(port) });
  });
}
