import type { Module } from '../contract/module.ts';
import { SERVICES_MODULE } from '../contract/services.ts';
import { probesOn } from '../shared/inputs.ts';
import { checksStep } from '../shared/steps.ts';
import { assessServices } from './assess.ts';

/** Whatever runs on each host, with or without a module of its own. */
export const hostServices: Module = {
  name: SERVICES_MODULE,
  number: 12,
  title: 'Services',
  isPlural: true,
  partOf: 'base',
  requires: [],
  isPerHost: true,
  verbs: ['status'],
  locks: [],
  credentials: [],
  checks: [
    {
      id: 'running',
      title: 'All services are running',
      failure: 'A service is not running',
      criterion: 'no unit has failed, and no container or enabled unit with a restart policy is stopped or restarting',
      source: "Docker's restart policies; systemd.service(5), Restart=",
      isCause: true,
    },
  ],
  hosts: ({ hosts }) => hosts,
  plan: () => [checksStep('checks', 'List the services', [], 0)],
  probes: ({ hosts }) => probesOn(hosts, {}, 'services/status-host.sh', 30),
  assess: assessServices,
};
