/**
 * The address that containers ask, and the host's firewall in front of it. The test has its own network, so
 * it needs root.
 */
import { execFile, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const ALONE = ['--net', 'sh', '-c', 'ip link set lo up && exec "$0" "$@"'];
const canBeAlone = spawnSync('unshare', [...ALONE, 'iptables', '-S']).status === 0;

const openNames = async (path = process.env.PATH, script = 'opened-names.ts'): Promise<unknown> => {
  const args = [...ALONE, process.execPath, join(import.meta.dirname, script)];
  const { stdout } = await promisify(execFile)('unshare', args, { env: { ...process.env, PATH: path } });
  return JSON.parse(stdout);
};

test.skipIf(!canBeAlone)(
  'the firewall lets containers ask for names, also after it was reloaded',
  async () => {
    expect(await openNames()).toEqual({ said: [], opened: 6, again: 6, whileServed: 6, left: 0 });
  },
);

test.skipIf(!canBeAlone)(
  "the host's network has DNS under Oracle Cloud's rules, and doctor checks that",
  async () => {
    const open = { faults: [], isTcpOpen: true };
    expect(await openNames(process.env.PATH, 'host-network.ts')).toEqual({
      started: open,
      reloaded: { faults: [expect.stringContaining('network_mode: host')], isTcpOpen: false },
      repaired: open,
    });
  },
);

/** Behaves like a kernel without the module for comments. */
const REFUSING = `#!/bin/sh
case "$*" in *-I*) echo 'iptables: No chain/target/match by that name.' >&2; exit 1 ;; *-S) echo '-P INPUT DROP' ;; esac
`;

test.skipIf(!canBeAlone)('a firewall that refuses the rule is logged, and DNS still answers', async () => {
  const programs = mkdtempSync(join(tmpdir(), 'shoal-refusing-'));
  try {
    writeFileSync(join(programs, 'iptables'), REFUSING);
    chmodSync(join(programs, 'iptables'), 0o755);
    expect(await openNames(`${programs}:${process.env.PATH}`)).toMatchObject({
      said: [
        expect.stringMatching(/containers may not be able to resolve names: iptables .*: iptables: No chain/),
      ],
    });
  } finally {
    rmSync(programs, { recursive: true });
  }
});
