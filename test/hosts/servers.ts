// Makes the hosts of a bed new servers for `shoal host add`, which keep their installation through a loss of
// power.
import { writeFileSync } from 'node:fs';
import { type Bed, bootFileOf } from './bed.ts';
import { outsideOf } from './public/dns.ts';
import { ok } from './run.ts';
import { laptopDirOf } from './vm/line.ts';

/** Does the job of systemd, which these hosts lack. */
const START_AGENT = `[ -e /usr/local/bin/shoal ] || exit 0
set -a; . /etc/default/shoal; set +a
setsid shoal agent $SHOAL_FLAGS >>/var/log/shoal.log 2>&1 </dev/null &`;

export async function makeServers(bed: Bed): Promise<void> {
  // Loading this module fetches an sshd.
  const { makeLaptop, serverScript } = await import('../long/upgrade/ssh-hosts.ts');
  const laptop = await makeLaptop(laptopDirOf(bed.host(1)));
  const resolver = `echo nameserver ${outsideOf(bed)} >/etc/resolv.conf`;
  for (const host of bed.hosts()) {
    writeFileSync(bootFileOf(host), [serverScript(host, laptop), resolver, START_AGENT].join('\n'));
    ok(await bed.exec(host.index, ['sh', bootFileOf(host)]), `the set-up of ${host.name}`);
  }
}
