/** The address that containers ask, and the host's firewall in front of it. The test has its own network, so it needs root. */
import { execFile, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const ALONE = ['--net', 'sh', '-c', 'ip link set lo up && exec "$0" "$@"'];
const canBeAlone = spawnSync('unshare', [...ALONE, 'iptables', '-S']).status === 0;

const openNames = async (path = process.env.PATH): Promise<unknown> => {
  const args = [...ALONE, process.execPath, join(import.meta.dirname, 'opened-names.ts')];
  const { stdout } = await promisify(execFile)('unshare', args, { env: { ...process.env, PATH: path } });
  return JSON.parse(stdout);
};

test.skipIf(!canBeAlone)(
  'the firewall lets containers ask for names, also after it was reloaded',
  async () => {
    expect(await openNames()).toEqual({ said: [], opened: 2, again: 2, whileServed: 2, left: 0 });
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
