import { KUBECTL } from './cluster.ts';

/** Shell for a master that puts a new certificate for this name into a Secret, `namespace/name`. */
export function issueCertificate(secret: string, name: string, days: number): string {
  const [namespace = '', own = ''] = secret.split('/');
  return `cd "$(mktemp -d)" &&
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out crt -days ${days} \\
      -subj /CN=test -addext 'subjectAltName=DNS:${name}' &&
    ${KUBECTL} -n ${namespace} create secret tls ${own} --key key --cert crt --dry-run=client -o json | ${KUBECTL} apply -f -`;
}
