import { expect, it } from '@jest/globals';
import { listNeeds, loadFunctions, runShell } from '../shell.ts';

const SCRIPT = 'base/deploy-host.sh';

/** Runs the preflight checks that concern K3s, on a master with the default networks. */
function preflight(POD_NETWORK: string, SERVICE_NETWORK: string) {
  const body = `${loadFunctions(SCRIPT)}
    for name in $(compgen -A function require_); do
      if [[ $name != require_same_network* ]]; then eval "$name() { :; }"; fi
    done
    docker_data() { :; }
    scratch_directory
    K3S_DATA=$SCRATCH_DIRECTORY K3S_FILE=$SCRATCH_DIRECTORY/config.yaml
    mkdir -p "$K3S_DATA/server/db"
    printf '%s\\n' '# Written by keybuzz.' 'cluster-cidr: 10.42.0.0/16' 'service-cidr: 10.43.0.0/16' >"$K3S_FILE"
    preflight`;
  const inputs = { ADDRESS: '10.0.0.100', POD_NETWORK, SERVICE_NETWORK };
  return runShell(body, { mode: 'check', needs: listNeeds(SCRIPT), inputs });
}

it('refuses to deploy base with other networks than those of the K3s cluster', async () => {
  expect(await preflight('10.42.0.0/16', '10.43.0.0/16')).toMatchObject({ exitCode: 0 });
  expect((await preflight('10.52.0.0/16', '10.43.0.0/16')).output).toContain('k3s.pods in platform.yaml back to 10.42');
  expect((await preflight('10.42.0.0/16', '10.53.0.0/16')).output).toContain('k3s.services in platform.yaml back to');
});
