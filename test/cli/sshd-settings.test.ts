/** Gives the check of sshd's settings what a real sshd prints for them. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sshdLoginFault } from '../../agent/features/users/sshd.ts';
import { findSshd } from './sshd-program.ts';

const program = await findSshd();

it.skipIf('why' in program).each([
  ['', null],
  ['AllowUsers root shoal\nAllowGroups sudo ssh-users', null],
  ['AllowUsers root\nMatch User shoal\nAllowUsers shoal', null],
  ['AllowUsers root debian', expect.stringContaining('`AllowUsers`')],
  ['AllowGroups sudo', expect.stringContaining('`AllowGroups`')],
])('an sshd with %j', (config, obstacle) => {
  if ('why' in program) throw new Error(program.why);
  const dir = mkdtempSync(join(tmpdir(), 'shoal-sshd-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const [key, file] = [join(dir, 'key'), join(dir, 'config')];
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
  writeFileSync(file, `HostKey ${key}\n${config}\n`);
  mkdirSync('/run/sshd', { recursive: true });
  const [sshd = '', ...args] = program.commandIn(dir);
  const flags = ['-f', file, '-T', '-C', 'user=shoal,host=localhost,addr=127.0.0.1'];
  const settings = execFileSync(sshd, [...args, ...flags], { encoding: 'utf8' });
  expect(sshdLoginFault(settings, '/var/lib/shoal-users', 'ssh-users:x:900:shoal\n')).toEqual(obstacle);
});
