import { DEFAULT_PLATFORM } from '../../../src/inventory/index.ts';
import { SERVERS } from './cluster.ts';

/** Galera orders nodes by their UUID, which it takes from gvwstate.dat. This one gets index 0. */
const LOWEST_UUID = '00000001-0000-1000-8000-000000000001';

/** Shell that installs an arbitrator and starts it in the unit `arbitrator`. Options of garbd may follow. */
export const START_GARBD = `set -e
apt-get update -q
DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends galera-arbitrator-4
cd "$(mktemp -d)"
printf '%s\\n' 'my_uuid: ${LOWEST_UUID}' '#vwbeg' 'view_id: 3 ${LOWEST_UUID} 1' 'bootstrap: 0' \\
  'member: ${LOWEST_UUID} 0' 'member: ${LOWEST_UUID.replace('1', '2')} 0' '#vwend' >gvwstate.dat
systemd-run -q --same-dir --unit=arbitrator garbd -g ${DEFAULT_PLATFORM.mariadb.cluster} -a gcomm://${Object.values(SERVERS).join(',')}`;
