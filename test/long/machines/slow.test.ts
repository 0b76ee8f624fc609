// Hosts whose agents get a twentieth of a core, with all programs that they run. Each test goes on where the
// last has ended.
import { globSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, prepareImages, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { throttle } from '../../hosts/cgroups.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { cli, deploy, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { eventsAt } from '../data/answers.ts';

const SLOW_MS = 400_000;
const SHOP = `services: {web: {image: ${WEB_IMAGE}, deploy: {replicas: 3}}}`;
const FALSE_CAUSES =
  /firewall of this host|not an agent of this mesh|allow UDP|no WireGuard|is not installed/;

/**
 * Test hosts share /etc with this machine, so a host of an earlier test that lost its power may have left a
 * file.
 */
const keyFiles = (): string[] => globSync('/etc/wireguard/.shoal-*');
const EARLIER_KEYS = keyFiles();

describe.skipIf(!available().ok)('three slow hosts', { timeout: 2 * SLOW_MS }, () => {
  let bed: Bed;
  const slowDown = (index: number): void => throttle(bed.name, index, bed.agentPid(index), 1 / 20);
  const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: SLOW_MS, interval: 3_000 });
  const untilSound = () => poll(() => cli(bed.host(1), 'doctor')).toMatchObject({ code: 0 });
  const events = (kind: string) => eventsAt(bed.host(1), kind);

  beforeAll(async () => {
    bed = await raiseBed({ name: `slow-${process.pid}`, hosts: 3, agents: true });
    await prepareImages(bed);
    for (const { index } of bed.hosts()) slowDown(index);
  });
  afterAll(() => bed?.down());

  it('make an encrypted mesh, and get one of three replicas each, which is claimed once', async () => {
    await tell(bed.host(1), 'init', '--encrypt');
    for (const index of [2, 3]) await tell(bed.host(index), 'join', await tell(bed.host(1), 'invite'));
    await untilSound();
    await deploy(bed, 1, 'shop', SHOP, '--detach');
    await poll(async () => (await running(bed, 'shop_web')).map(({ host }) => host).sort()).toEqual([
      1, 2, 3,
    ]);
    await poll(() => events('task.healthy')).toHaveLength(3);
    expect(await events('task.claimed')).toHaveLength(3);
  });

  it('find each other after their agents were killed, say so, and keep their containers', async () => {
    const before = await running(bed, 'shop_web');
    for (const { index } of bed.hosts()) await bed.stopAgent(index, 'SIGKILL');
    await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index).then(() => slowDown(index))));
    await untilAllAlive(bed, SLOW_MS);
    await untilSound();
    const kills = async () => (await events('agent.started')).filter(({ detail }) => detail === 'killed');
    await poll(kills).toHaveLength(3);
    expect(await running(bed, 'shop_web')).toEqual(before);
  });

  it('have never logged a false cause, and leave no key in /etc', async () => {
    const lines = bed.hosts().flatMap(({ logFile }) => readFileSync(logFile, 'utf8').split('\n'));
    expect(lines.filter((line) => FALSE_CAUSES.test(line))).toEqual([]);
    await poll(async () => keyFiles().filter((file) => !EARLIER_KEYS.includes(file))).toEqual([]);
  });
});
