import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { projectFile } from '../../src/core/project-file.ts';

it("removes the assistants' sudo rules in a purge, also after /etc/keybuzz was deleted", () => {
  const postrm = readFileSync(projectFile('packaging/debian/postrm'), 'utf8').replaceAll('/etc/', '/nonexistent/');
  const script = `PATH=/nonexistent; systemctl() { :; }; rm() { echo "$@"; }\n${postrm}`;
  const output = execFileSync('sh', ['-c', script, 'postrm', 'purge'], { encoding: 'utf8' });
  expect(output).toContain('sudoers.d/zz-keybuzz-assistant-');
  expect(output).not.toContain('Kept');
});
