import type { LiveDeployment } from '../deployment.ts';

export const SERVERS = { 'minio-01': '10.0.0.134', 'minio-02': '10.0.0.131', 'minio-03': '10.0.0.132' };
export const servers = Object.keys(SERVERS) as (keyof typeof SERVERS)[];
export const PROBE_HOST = 'install-01';
export const HOSTS = [...servers, PROBE_HOST];
export const UNIT = 'minio.service';

/** Canaries: values that may only be in the files that the module lists. */
export const CANARIES = {
  ROOT_USER: 'canaryUserPassword0123456789abcdef',
  ROOT_PASSWORD: 'canaryRootPassword0123456789abcdef',
};

/** The platform's DNS records: these hosts have no resolver. */
const NAMES = [
  ...Object.entries(SERVERS).map(([name, address]) => `${address} ${name}.keybuzz.io`),
  ...Object.values(SERVERS).map((address) => `${address} s3.keybuzz.io`),
].join('\\n');

/** Shell that gives a host these names. */
export const ADD_NAMES = `grep -q s3.keybuzz.io /etc/hosts || printf '${NAMES}\\n' >>/etc/hosts`;

/** Runs shell as root on a host, and returns its output. Throws the output when it fails. */
export async function on(real: LiveDeployment, host: string, shell: string): Promise<string> {
  const { stdout, stderr, exitCode } = await real.fleet.exec(host, shell);
  if (exitCode !== 0) throw new Error(`${shell} on ${host}: exit ${exitCode}: ${stdout}${stderr}`);
  return stdout.trim();
}

/** Requests a path from a node as MinIO's root user, with these curl options. Returns the HTTP status. */
export const s3 = (real: LiveDeployment, host: string, path: string, options = ''): Promise<string> =>
  on(
    real,
    host,
    `curl -s -o /tmp/s3-answer -w '%{http_code}' --aws-sigv4 aws:amz:us-east-1:s3 -u $(sed -n s/MINIO_ROOT_[A-Z]*=//p /etc/default/minio | paste -sd :) -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' ${options} 'http://127.0.0.1:9000${path}'`,
  );
