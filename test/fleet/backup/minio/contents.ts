import type { LiveDeployment } from '../../deployment.ts';
import { sh } from '../backups.ts';

/** Keys that are no good as names of files. MinIO itself refuses `../x`, `a//b` and parts of more than 255 bytes. */
const KEYS = ['a', 'folder/', 'folder/x', 'a b+c%20&?', 'line\nbreak', '\u0001', '\u201b', '\u00e9', 'e\u0301']
  .concat(`${'x'.repeat(255)}/y`)
  .map((key) => encodeURIComponent(key).replaceAll('%2F', '/'))
  .join(' ');

/** As long as a bucket's name can be. */
export const LONG = 'l'.repeat(63);

const CLIENT = `set -o pipefail; cd /tmp
login=$(sed -n 's/MINIO_ROOT_[A-Z]*=//p' /etc/default/minio | paste -sd :)
s3() {
  curl -sS --fail-with-body --aws-sigv4 aws:amz:us-east-1:s3 -u "$login" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "\${@:2}" "http://127.0.0.1:9000/$1"
}
put() { s3 "$1" -X PUT --data-binary "\${@:2}"; }`;

/** Runs shell on a node, with curl as `s3 <path> [<option>...]` and `put <path> <body> [<option>...]`. */
export const withS3 = (real: LiveDeployment, script: string): Promise<string> =>
  sh(real, 'minio-02', `${CLIENT}\n${script}`);

const PUBLIC = JSON.stringify({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: 'arn:aws:s3:::site/*' }],
});

/** Five buckets, one with more than a page of objects, and a user. */
export const FILL = `for bucket in files site many ${LONG}; do put $bucket ''; done
put empty '' -H 'x-amz-bucket-object-lock-enabled: true'
for key in ${KEYS}; do put files/$key "\${key##*/}"; done
head -c 3000000 /dev/urandom | gzip >packed
put files/packed @packed -H 'content-type: text/csv' -H 'content-encoding: gzip' -H 'cache-control: no-store' \\
  -H 'x-amz-meta-uid: Zoë' -H 'x-amz-tagging: kind=old'
put 'site?policy=' '${PUBLIC}'
put 'site?versioning=' '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
put site/index welcome
put 'many/[1-1001]' one
put ${LONG}/a first
mkdir iam-assets
echo '{"shop": {"secretKey": "shop-secret", "status": "enabled"}}' >iam-assets/users.json
echo '{"shop": {"version": 1, "policy": "readonly"}}' >iam-assets/user_mappings.json
python3 -m zipfile -c users.zip iam-assets
put minio/admin/v3/import-iam @users.zip -H 'content-type: application/zip'`;

/** Prints the contents, headers and tags of the objects that FILL has put into `files`. */
export const readFiles = (bucket: string): string => `for key in ${KEYS} packed; do
  s3 ${bucket}/$key -D headers | sha256sum
  grep -iE '^(content-|cache-|x-amz-meta-)' headers | sort
done
s3 '${bucket}/packed?tagging='`;
