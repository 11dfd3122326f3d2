import { SERVICES_MODULE } from '../contract/services.ts';
import { defineModule } from '../shared/define-module.ts';
import { assessServices } from './assess.ts';

/** Whatever runs on each host, with or without a module of its own. */
export const hostServices = defineModule({
  name: SERVICES_MODULE,
  number: 12,
  title: 'Services',
  isPlural: true,
  partOf: 'base',
  isPerHost: true,
  locks: [],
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
  status: ({ hosts }) => [{ script: 'status-host.sh', on: hosts, timeoutSeconds: 30 }],
  assess: assessServices,
});
