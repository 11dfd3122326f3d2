import { findOrchestrator } from '../../inventory/index.ts';
import { REPORTED_RULE } from '../alerts/alarm-rules.ts';
import { failure } from '../alerts/source.ts';
import type { MonitorSource } from './round.ts';

/**
 * Alerts about the disks of KeyBuzz's own host, whether or not the module that checks them is deployed. That module's
 * alert is not enough, because somebody may have acknowledged or silenced it for another host.
 */
export const diskSource: MonitorSource = {
  subject: 'disk',
  title: "A disk of KeyBuzz's host is almost full or read-only",
  pages: 'on-request',
  noun: 'This module',
  follows: ({ monitoring }) => monitoring?.diskCheck !== undefined,
  *observe({ context: { inventory }, module, probes }) {
    const orchestrator = findOrchestrator(inventory);
    const result = module
      .assess({ ...inventory, hosts: inventory.hosts.filter((host) => host === orchestrator) }, probes.reports)
      .find(({ check }) => check === module.monitoring?.diskCheck);
    if (result?.answer === 'unknown') return;
    const observations =
      result?.answer === 'fail' ? [{ ...failure(result.check, result.text), value: result.value }] : [];
    yield { observations, rule: REPORTED_RULE, covers: 'all' };
  },
};
