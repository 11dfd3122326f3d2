import { SERVICES_MODULE } from '../contract/services.ts';
import { defineModule } from '../shared/define-module.ts';
import { CHECKS } from './checks.ts';
import { readFleet } from './state.ts';

/** Whatever runs on each host, with or without a module of its own. */
export const hostServices = defineModule({
  name: SERVICES_MODULE,
  number: 13,
  title: 'Services',
  isPlural: true,
  partOf: 'base',
  isPerHost: true,
  locks: [],
  checks: CHECKS,
  monitoring: { listsServices: true },
  hosts: ({ hosts }) => hosts,
  status: ({ hosts, platform }) => [
    {
      script: 'status-host.sh',
      on: hosts,
      inputs: ({ name }) => ({ URLS: (platform.urls[name] ?? []).map(({ address }) => address) }),
      timeoutSeconds: 30,
    },
  ],
  read: readFleet,
});
