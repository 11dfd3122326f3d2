import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, it } from '@jest/globals';
import { mock } from 'node:test';
import { generateSshKey } from '../../../sandbox/ssh-key.ts';
import { sha256 } from '../../../src/core/hash.ts';
import { redactText } from '../../../src/core/secret-shapes.ts';
import { createRedact } from '../../../src/core/secret.ts';
import { HetznerError } from '../../../src/hetzner/errors.ts';
import { readAlertmanager } from '../../../src/monitoring/sources/alertmanager.ts';
import { openLog } from '../../../src/process/lifecycle.ts';
import { createOutputReader } from '../../../src/ssh/protocol/output.ts';

const S = 'hunter2Hunter2hunter2';

function read(...lines: string[]) {
  const reader = createOutputReader({ redact: createRedact() });
  reader.push(Buffer.from(lines.join('\n')));
  return reader.end();
}

describe('the output of any script', () => {
  it.each([
    `DB_PASSWORD=${S}`,
    `{"token": "a ${S}"}`,
    String.raw`{"body":"{\"password\":\"a ${S}\"}"}`,
    `redis-server --requirepass ${S}`,
    `Unseal Key 1: ${S}`,
    `amqp://app:${S}@queue/`,
    `postgres://u:a/${S}@h/db`,
    `ALTER ROLE a PASSWORD '${S}'`,
    `x --db-password ${S}`,
    `{"secretKey":"${S}"} SECRET_KEY_BASE=${S} wsrep_sst_auth=u:${S}`,
    `eyJhbGciOiJIUzI1NiJ9.e30.${S}`,
    `hvs.${S}`,
    `sk_live_${S}`,
    `ghp_${S}${S}`,
    `K10${sha256('')}::server:${S}`,
    `using ${S}${S}${S}x for Hetzner`,
    `https://hooks.slack.com/services/T1/B1/${S}`,
    `GET /a?X-Amz-Signature=${S}`,
    `redis-cli -h redis-01 -a ${S} ping`,
    `mysqldump -uroot -p${S} shop`,
    `curl -u admin:${S} localhost`,
    `curl -fsu admin:${S} localhost`,
    `"AUTH" "${S}"`,
    `"auth" "app" "${S}"`,
    `Authorization: Basic ${S}`,
    `Authorization: token ${S}`,
    `Cookie: a=b; auth=${S}; other=${S}`,
    `password    = ${S}`,
    `password: two ${S}`,
    `password="cut ${S}`,
    `password:1.2${S}`,
    `session:${S}`,
    `\x1b[36mpassword\x1b[0m=${S}`,
    `\x1b[32msk_live_${S}`,
    String.raw`failed\nsk_live_${S}`,
    `Bearer%20eyJhbGciOiJIUzI1NiJ9.e30.${S}`,
    `next=%2F%3Fpassword%3D${S}`,
    String.raw`https:\/\/hooks.slack.com\/services\/T1\/B1\/${S}`,
    String.raw`postgres:\/\/app:${S}@db`,
    String.raw`{\\\"password\\\":\\\"${S}\\\"}`,
    `app:${S}@tcp(db:3306)/shop`,
    `https://${S}@git.example.com/shop`,
    `<password>${S}</password>`,
    `{"name":"DB_PASSWORD","value":"${S}"}`,
    `"token": [ "${S}" ]`,
    `password='it''s ${S}'`,
    `Cookie: "a"; other=${S}`,
    `Cookie: eyJhbGciOiJIUzI1NiJ9.e30.abc; other=${S}`,
    `args: [ 'AUTH', '${S}' ]`,
    `command: { name: 'auth', args: [ '${S}' ] }`,
    `["redis-cli","-a","${S}"]`,
    `Command '['mysqldump', '-p${S}']' failed`,
    `redis-cli -a  ${S}`,
    `--password  ${S}`,
    `requirepass\t${S}`,
    `ACL SETUSER app on >${S}`,
    `rabbitmqctl add_user app ${S}`,
    `mc alias set local http://minio:9000 admin ${S}`,
    `IDENTIFIED WITH ed25519 BY '${S}'`,
    `stats auth admin:${S}`,
    `auth_pass ${S}`,
    `admin_credentials="admin:${S}"`,
    `secret_id=${S} masterKey=${S} PHPSESSID=${S}`,
    `DB_PASSWORD_PROD=${S}`,
    String.raw`${'aB'.repeat(32)}\n${S}=\n-----END PRIVATE KEY-----`,
    `::check login fail 0 password=${S}`,
    `::progress 1/2 password=${S}`,
    `::fact reason password=${S}`,
    `::fact log.0.1 |password=${S}`,
    `::invalid password=${S}`,
  ])('loses its secret: %s', (line) => {
    const result = read(line);
    expect(JSON.stringify(result)).not.toContain('hunter2');
    expect(read(result.output).output).toBe(result.output);
  });

  it.each([
    'password authentication failed for user "app" at http://10.0.0.1:8008/',
    "Access denied for user 'app' (using password: YES)",
    'mysql -P3306 --port 3306',
    'connect to auth:8080 failed',
    'GET http://10.0.0.1:8080/users?mail=olga@example.com',
    'cat: /run/secrets/password: No such file or directory',
    'failed to get secret: connection refused',
    'DB_PASSWORD_FILE=/run/secrets/db TOKEN_TTL=60',
    'ssh://git@git.example.com/shop',
    'pulling session:1.2, session:latest and ghcr.io/shop/session:3f2a9c1',
    'shop/session: 2 of 3 pods are ready',
    `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'aB'.repeat(22)} SHA256:${'aB'.repeat(22)}`,
    `docker://api:1.2@sha256:${sha256('')}`,
    '| +password: "<ETCD_PASSWORD>"',
    '::change image shop/session session:stable',
    '::fact service.1 session docker running 0 0 session:stable ,80',
    '::fact app {"images": {"session": "session:stable"}, "token": 1}',
  ])('keeps what is no secret: %s', (line) => {
    expect(read(line).output).toBe(`${line}\n`);
  });

  it.each(['', ' ', ' Jan 01 12:00:00 vault-01 app[7]: '])(
    'loses a key without its first line, after "%s"',
    (prefix) => {
      const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-384' });
      for (const key of [privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(), generateSshKey().private]) {
        const lines = key.trim().split('\n').slice(1);
        const { output } = read(...[...lines, 'ready'].map((line) => prefix + line));
        expect(lines.filter((line) => line.length > 20 && output.includes(line))).toEqual(lines.slice(-1));
        expect(output).toContain('ready');
      }
    },
  );

  it('stays log text when it loses its colours', () => {
    expect(read(`\x1b[0m::change service shop token=${S}`).lines).toMatchObject([{ kind: 'log' }]);
  });

  it('keeps the changes after a key that never ends', () => {
    const { lines } = read(' -----BEGIN PRIVATE KEY-----', '::change service shop start');
    expect(lines.at(-1)).toMatchObject({ kind: 'change', target: 'shop' });
  });
});

describe('a secret is also redacted', () => {
  const text = `login failed with password: ${S}`;

  it('in an alert of Alertmanager', () => {
    const labels = { instance: `postgres://a:${S}@db` };
    const alerts = [{ status: 'firing', fingerprint: 'a', labels, annotations: { summary: text } }];
    expect(JSON.stringify(readAlertmanager({ version: '4', alerts }))).not.toContain(S);
  });

  it('in an error of Hetzner', () => {
    const parts = { status: 0, reason: '', correlationId: '', request: 'GET /servers', fix: '' };
    expect(new HetznerError(text, parts).message).toBe('login failed with password: [REDACTED] (GET /servers).');
  });

  it('in the log of a process, which stays JSON', () => {
    const write = mock.method(process.stdout, 'write', () => true);
    openLog({ role: 'worker', level: 'info', redact: createRedact() }).warn({ err: new Error(text) }, 'failed');
    const line = String(write.mock.calls[0]?.arguments[0]);
    write.mock.restore();
    expect(line).not.toContain(S);
    expect(JSON.parse(line)).toMatchObject({ msg: 'failed' });
  });
});

describe('redaction', () => {
  const PIECES = [
    'a',
    ' ',
    '-',
    'eyJ-',
    'eyJaaaaaaaa.',
    'SG.',
    '://a:',
    'pwd="\\',
    'pwd: a ',
    '/pwd:',
    'curl ',
    'a:',
    'TOKEN_',
    'redis-cli", ',
    '-----BEGIN ',
  ];

  it.each(PIECES)('takes under a second of CPU for 256 KB of "%s"', (piece) => {
    const before = process.cpuUsage();
    redactText(piece.repeat(256_000 / piece.length));
    expect(process.cpuUsage(before).user).toBeLessThan(1_000_000);
  });
});
