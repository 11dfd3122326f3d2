import { facts, listInput } from './world.ts';
import type { Call, ScriptResult } from './world.ts';

/** There are no real load balancers or DNS records, so it reports the results that a working setup would give. */
function statusHost(call: Call): ScriptResult {
  const ports = listInput(call, 'ENDPOINTS').map((endpoint): [string, string] => {
    const [name = '', , port = ''] = endpoint.split(' ');
    return [`request.${name}.${port}`, 'answers'];
  });
  const names = listInput(call, 'DNS_NAMES').map((fqdn): [string, string] => {
    const [name = ''] = fqdn.split('.');
    const matching = [...call.world.values()].filter((host) =>
      name === 's3' ? host.name.startsWith('minio-') : host.name === name,
    );
    return [`dns.${fqdn}`, matching.map(({ address }) => address).join(',')];
  });
  return facts([...ports, ...names]);
}

/** Simulates the scripts of lb. */
export const LB_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = { 'lb/status-host.sh': statusHost };
