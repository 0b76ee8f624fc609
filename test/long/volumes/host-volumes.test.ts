// `shoal host volumes` on hosts in use, with a stand-in for systemd. `long/vm/volumes.test.ts` has the real
// one, and the power cuts.
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { setUp } from '../../hosts/setup.ts';
import { volumesAt } from '../data/answers.ts';
import { untilCopied, VOLUME } from '../data/standby.ts';

const ready = await setUp(console.warn, ['mkfs.xfs', 'rsync', 'systemd-escape']);
const POLL = { timeout: scene.HEAL_MS, interval: 1_000 };

/**
 * Stops dockerd, or mounts what the unit names and starts dockerd as the bed did. Under systemd all mounts
 * are shared.
 */
const SYSTEMCTL = `#!/bin/sh
case $* in
  'stop docker.service') pid=$(cat /run/docker.pid); cat /proc/$pid/cmdline >/run/dockerd.words; kill $pid
    while [ -e /run/docker.pid ]; do sleep 0.1; done ;;
  'start docker.service') root=$(tr '\\0' '\\n' </run/dockerd.words | sed -n 3p)
    mountpoint -q $root || { mount --bind $root $root; mount --make-shared $root; }
    for unit in /etc/systemd/system/*.mount; do
      [ ! -e "$unit" ] || { eval "$(grep -E '^(What|Where|Options)=' "$unit")"; mount -o $Options $What $Where; }
    done
    setsid xargs -0 -a /run/dockerd.words env >/dev/null 2>&1 9>&- &
    until docker info >/dev/null 2>&1; do sleep 0.2; done ;;
esac`;
/** An immutable folder would keep the bed from being deleted, so `xfs_io` does nothing. */
const WITH_SYSTEMD = `mkdir -p /run/systemd/system /run/bin; mount -t tmpfs tmpfs /etc/systemd/system
printf %s "$0" >/run/bin/systemctl; chmod +x /run/bin/systemctl; ln -s /bin/true /run/bin/xfs_io
/run/bin/systemctl stop docker.service; /run/bin/systemctl start docker.service`;

/** The counter keeps its size and mtime, so rsync alone would take it for unchanged. */
const COUNT = `n=$(cat /data/count || echo 1000); echo $n >>/data/starts
trap exit TERM; while sleep 0.1; do n=$((n + 1)); echo $n 1<>/data/count; touch -d 2020-01-01 /data/count; done`;

describe.skipIf(!ready.ok)('the volumes of hosts in use', () => {
  let bed: Bed;
  const sh = async (index: number, script: string, ...args: string[]): Promise<string> =>
    ok(await bed.exec(index, ['sh', '-ec', script, ...args]), script);
  const rootOf = (index: number): string => join(bed.host(index).dir, 'docker');
  async function volumes(index: number, words: string) {
    const script = `PATH=/run/bin:$PATH shoal host volumes h${index} ${words}`;
    const { code, stdout, stderr } = await bed.exec(index, ['sh', '-c', script]);
    return { code, text: stderr + stdout };
  }
  /** `text`: what the refusal must name. */
  const refusal = (text: string, code = 1) => ({ code, text: expect.stringContaining(text) });
  const typeOf = (index: number) => sh(index, `stat -fc %T ${rootOf(index)}/volumes`);

  beforeAll(async () => {
    bed = await scene.mesh('long-host-volumes', 2);
    const db = { image: BUSYBOX_IMAGE, command: ['sh', '-c', COUNT], volumes: ['data:/data'] };
    const settings = { copies: 1, every: '1s', max_pause: '10s' };
    await scene.deploy(
      bed,
      1,
      'pg',
      JSON.stringify({ services: { db }, volumes: { data: { 'x-shoal': settings } } }),
    );
  });

  afterAll(() => bed?.down());

  it('stay as they are without systemd, without room, and for a disk with anything on it', async () => {
    expect(await volumes(1, '1G --yes')).toEqual(refusal('systemd'));
    for (const { index } of bed.hosts()) await sh(index, WITH_SYSTEMD, SYSTEMCTL);
    expect(await volumes(1, '50')).toEqual(refusal('50', 2));
    expect((await volumes(1, '900T --yes')).code).toBe(1);
    expect(await volumes(1, '/dev/null --yes')).toEqual(refusal('/dev/null'));
    const disk = await sh(1, 'truncate -s 1G /run/disk; losetup --find --show /run/disk');
    try {
      await sh(1, `echo secret | dd of=${disk} bs=1k seek=100 2>&1`);
      expect(await volumes(1, `${disk} --yes`)).toEqual(refusal(disk));
      await sh(1, `mkfs.ext4 -q ${disk}`);
      expect(await volumes(1, `${disk} --yes`)).toEqual(refusal('ext4'));
    } finally {
      await sh(1, `losetup --detach ${disk}`);
    }
    expect(await sh(1, `ls ${rootOf(1)} | grep volumes`)).toBe('volumes');
  });

  it('stay, and Docker starts again, while another program writes there', async () => {
    const pid = await sh(1, `setsid sleep 600 >${rootOf(1)}/volumes/held 2>&1 & echo $!`);
    expect(await volumes(1, '1G --yes')).toEqual(refusal(pid));
    await sh(1, `kill ${pid}; docker info`);
    expect(await typeOf(1)).not.toBe('xfs');
  });

  it('move on the primary and on the standby host with the last write, and the standby follows', async () => {
    await expect.poll(() => running(bed, 'pg_db'), POLL).toHaveLength(1);
    const { host: primary } = (await running(bed, 'pg_db'))[0]!;
    const data = `${rootOf(primary)}/volumes/${VOLUME}/_data`;
    await untilCopied(bed, primary, Date.now());
    await sh(primary, `docker run -d --init --name plain -v own:/data ${BUSYBOX_IMAGE} sleep 1d`);
    const asked = await volumes(primary, '1G');
    expect(asked).toEqual({ code: 1, text: expect.stringMatching(/pg_db.*plain.*--yes/s) });
    for (const index of [primary, 3 - primary]) {
      expect(await volumes(index, '1G --yes')).toMatchObject({
        code: 0,
        text: expect.stringContaining('volumes.former'),
      });
      expect(await typeOf(index)).toBe('xfs');
      await untilCopied(bed, primary, Date.now());
    }
    await expect.poll(() => running(bed, 'pg_db'), POLL).toMatchObject([{ host: primary }]);
    const former = await sh(primary, `cat ${data.replace('/volumes/', '/volumes.former/')}/count`);
    await expect.poll(() => sh(primary, `tail -n 1 ${data}/starts`), POLL).toBe(former);
    expect(await sh(primary, 'docker ps --format {{.Names}}')).toContain('plain');
    expect(await volumesAt(bed.host(primary))).toMatchObject([{ name: VOLUME, lastPause: {} }]);
    expect(await sh(3 - primary, 'docker volume ls')).not.toContain('aside');
  });

  it('grow, take all their room on the disk, and never shrink', async () => {
    expect((await volumes(1, '2G')).code).toBe(0);
    const sizes = await sh(
      1,
      `cd ${rootOf(1)}; df -BM --output=size volumes | tail -n 1; du -BM volumes.xfs | cut -f 1`,
    );
    for (const size of sizes.split('\n')) expect(Number.parseInt(size, 10)).toBeGreaterThan(1_900);
    expect((await volumes(1, '1G')).code).toBe(1);
    expect(Number(await sh(1, `stat -c %s ${rootOf(1)}/volumes.xfs`))).toBeGreaterThan(1.9e9);
  });
});
