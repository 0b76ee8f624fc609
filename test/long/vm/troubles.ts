// What the tests do to the virtual machines, as scripts and files.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { unpackPackages } from '../../hosts/newer-docker.ts';

/** Otherwise the kernel would write everything back by itself within 30 s, which hides a missing sync. */
export const LAZY_DISK = 'sync; sysctl vm.dirty_writeback_centisecs=0 vm.dirty_expire_centisecs=360000';

export const NO_RECOMMENDS = `echo 'APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/99provider`;

/**
 * Starts workers of 30 MB, each smaller than the agent, until the kernel has killed six processes. It may
 * take systemd's four for logins first.
 */
const WORKERS = `for i in $$(seq 90); do
  dd if=/dev/zero bs=30M count=1 2>/dev/null | sleep 999 &
  while read name count; do [ $$name != oom_kill ] || [ $$count -lt 6 ] || exit 0; done </proc/vmstat
done; sleep 60`;

export const HOG = JSON.stringify({
  services: {
    workers: {
      ...{ image: 'nginx', restart: 'no', entrypoint: ['sh', '-c', WORKERS] },
      deploy: { placement: { constraints: ['node.hostname==h2'] } },
    },
  },
});

/**
 * An emulated machine may page for an hour before its kernel kills anything. With this it kills once it
 * pages.
 */
export const NO_THRASHING =
  'echo y >/sys/kernel/mm/lru_gen/enabled; echo 1000 >/sys/kernel/mm/lru_gen/min_ttl_ms';

/**
 * Returns Ubuntu's AppArmor profile for `wg`, which Debian's unstable release has too, for the parser of
 * Debian 13.
 */
export async function wgProfile(): Promise<string> {
  const work = mkdtempSync(join(tmpdir(), 'apparmor-'));
  try {
    await unpackPackages(work, ['download', 'apparmor']);
    return readFileSync(join(work, 'root/etc/apparmor.d/wg'), 'utf8')
      .replace(/^abi .*/m, 'abi <abi/4.0>,')
      .replace('@{exec_path}', '/usr/bin/wg');
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/**
 * Lets a program create /run/reached and hang, the first time that the condition holds. All but `mv` do their
 * work first.
 */
export const stopAt = (program: string, condition: string): string => `cat >/usr/local/sbin/${program} <<'END'
#!/bin/sh
${condition} || exec env PATH=/usr/sbin:/usr/bin ${program} "$@"
rm $0; sync $(dirname $0); [ ${program} = mv ] || ${program} "$@"; touch /run/reached; sleep 1d
END
chmod +x /usr/local/sbin/${program}`;
