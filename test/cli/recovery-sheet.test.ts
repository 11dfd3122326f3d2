import { describe, expect, it } from '@jest/globals';
import { parseSheet } from '../../src/cli/recovery-sheet.ts';

const OWN = '[keybuzz]\nRESTIC_REPOSITORY=rest:http://10.0.0.153:8000/keybuzz\nRESTIC_PASSWORD=canary';
const OFF_SITE = '[off-site]\nRESTIC_REPOSITORY=s3:example.com/b\nRESTIC_PASSWORD=other\nAWS_SECRET_ACCESS_KEY=a=b#c';

describe('a recovery sheet that somebody enters', () => {
  it('may have comments, indents and the line ends of Windows', () => {
    expect(parseSheet(`# Mine\n${OWN}\n\n${OFF_SITE}`.replaceAll('\n', ' \r\n  '))).toMatchObject({
      own: { RESTIC_PASSWORD: 'canary' },
      offSite: { AWS_SECRET_ACCESS_KEY: 'a=b#c' },
    });
  });

  it.each([
    ['has no [keybuzz]', OFF_SITE],
    ['has no RESTIC_REPOSITORY under [off-site]', `${OWN}\n[off-site]`],
    ['is invalid in line 3', OWN.replace('canary', 'can ary')],
    ['is invalid in line 4', `${OWN}\nRESTIC_PASSWORD_COMMAND=reboot`],
  ])('is refused if it %s', (what, text) => {
    expect(() => parseSheet(text)).toThrow(new Error(`The recovery sheet ${what}.`));
  });
});
