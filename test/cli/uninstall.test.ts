/**
 * The installer's messages and actions about the overlay network, where programs are only played: nothing of
 * this machine changes.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { INSTALLER_FUNCTIONS } from './installer.ts';

const PROGRAMS = ['docker', 'nft', 'iptables-nft', 'iptables-legacy', 'ip', 'rm'];
/**
 * Fake programs: they show an overlay network, whose containers may run on, and print each command that would
 * change it.
 */
const PLAYED = `#!/bin/sh
call="\${0##*/} $*"
case $call in
  'docker network ls '*) echo shoal ;;
  'docker network rm '*) [ -z "$KEPT" ] ;;
  'nft list table '* | ip\\ * | rm\\ * | *' raw -S' | iptables-legacy*) ;;
  *' filter -S') echo '-A INPUT -p udp -m udp --dport 7948 -m comment --comment shoal -j ACCEPT' ;;
  *) echo "done: $call" >&2 ;;
esac
`;
const STEPS = ['load_settings', 'remove_names', 'remove_ssh_line', 'leave_mesh', 'stop_agent', 'readlink'];
const SCRIPT = `${INSTALLER_FUNCTIONS}
${STEPS.map((step) => `${step}() { :; }`).join('\n')}
has_systemd() { false; }
SHOAL_FLAGS=
uninstall`;

let programs: string;
beforeAll(() => {
  programs = mkdtempSync(join(tmpdir(), 'shoal-played-'));
  for (const name of PROGRAMS) {
    writeFileSync(join(programs, name), PLAYED);
    chmodSync(join(programs, name), 0o755);
  }
});
afterAll(() => rmSync(programs, { recursive: true }));

const uninstall = (kept: string, inviteFile = '') => {
  const env = { PATH: `${programs}:/usr/bin:/bin`, KEPT: kept, SHOAL_INVITE_FILE: inviteFile };
  const { status, stdout, stderr } = spawnSync('sh', ['-c', SCRIPT], { env, encoding: 'utf8' });
  return { status, said: stdout.trimEnd().split('\n'), done: stderr.trimEnd().split('\n') };
};

const FIREWALL = [
  'nft delete table ip shoal',
  'nft delete table bridge shoal',
  'nft delete table netdev shoal',
  'nft delete table ip shoal-ports',
  'nft delete table ip shoal-addresses',
  'iptables-nft -w -t filter -D INPUT -p udp -m udp --dport 7948 -m comment --comment shoal -j ACCEPT',
];

it('uninstall removes the overlay network and its firewall', () => {
  expect(uninstall('')).toEqual({
    status: 0,
    said: ["shoal: nothing of shoal is left on this host; Docker's volumes and images stay"],
    done: FIREWALL.map((call) => `done: ${call}`),
  });
});

it('uninstall keeps them while containers run on, and prints how to remove them', () => {
  expect(uninstall('yes')).toEqual({
    status: 0,
    said: [
      'shoal: containers still use the overlay network, so it stays with its firewall; run these commands once they have stopped:',
      'docker network rm shoal',
      ...FIREWALL,
    ],
    done: [''],
  });
});

it('uninstall names an invite file that stays', () => {
  const file = join(programs, 'invite');
  writeFileSync(file, '');
  expect(uninstall('', file).said).toEqual([
    `shoal: ${file} stays: delete it, since its invite may still admit hosts`,
  ]);
});
