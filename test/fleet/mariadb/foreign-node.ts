import { DEFAULT_PLATFORM } from '../../../src/inventory/index.ts';
import type { LiveDeployment } from '../deployment.ts';
import { onHost } from './by-hand.ts';
import { SERVERS } from './cluster.ts';

/** All that somebody needs to know to join: the cluster's name, and the address of a node. */
const SETTINGS = `[mysqld]
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
binlog_format = ROW
wsrep_cluster_name = ${DEFAULT_PLATFORM.mariadb.cluster}
wsrep_cluster_address = gcomm://${SERVERS['maria-01']}
wsrep_node_address = $(hostname -I | cut -d ' ' -f 1)
wsrep_sst_method = mariabackup
wsrep_sst_auth = mysql:
wsrep_provider_options = gcache.size=16M;pc.wait_prim_timeout=PT8S`;

const INSTALL = `set -e
export DEBIAN_FRONTEND=noninteractive
apt-get update -q
apt-get install -qy --no-install-recommends mariadb-server mariadb-backup galera-4 socat
systemctl disable --now mariadb
mkdir -p /etc/systemd/system/mariadb.service.d
printf '[Service]\\nRestart=no\\n' >/etc/systemd/system/mariadb.service.d/once.conf
systemctl daemon-reload
cat >/etc/mysql/mariadb.conf.d/70-foreign.cnf <<END
${SETTINGS}
END`;

/** Installs Debian's MariaDB on a host outside the cluster, set up to join the cluster. It is left stopped. */
export async function installForeignNode(real: LiveDeployment, host: string): Promise<void> {
  await onHost(real, host, INSTALL);
}

/** Starts that MariaDB. Resolves to `joined` once it has the cluster's data, or to `refused` once it has given up. */
export async function joinAsForeignNode(real: LiveDeployment, host: string): Promise<string> {
  const shell = `if systemctl start mariadb; then
      mariadb -e 'use ${DEFAULT_PLATFORM.mariadb.database}' && echo joined
    else
      journalctl -I -u mariadb | grep -q 'failed to reach primary view' && echo refused
    fi`;
  return (await onHost(real, host, shell)).trim();
}
