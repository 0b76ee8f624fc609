// An encrypted network on real hosts, with wireguard-go: a marked text between containers never shows on the
// bed's bridge.

import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NODE } from '../../hosts/agent.ts';
import { type Bed, ok, prepareImages, raiseBed, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { doctorAt, problemsAt } from '../../hosts/findings.ts';
import { initMesh, tell } from '../../hosts/mesh.ts';
import { gatewayOf } from '../../hosts/network.ts';
import { fetchFrom, namesFrom, type Placed, placed, traces } from '../../hosts/reach.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { load } from '../../hosts/state.ts';
import { countOnWire } from '../../hosts/wire.ts';

const MARK = 'the-password-of-the-database';
const TALKER = join(import.meta.dirname, 'talker.ts');
const PORT = '9000';
/** The talkers send twenty datagrams in this time. */
const LISTEN_MS = 2_000;

const SHOP = `
services:
  each: { image: ${WEB_IMAGE}, deploy: { mode: global } }
  two:
    image: ${WEB_IMAGE}
    ports: [{ target: 80, published: 8082, mode: ingress }, { target: ${PORT}, published: ${PORT}, mode: ingress }]
    deploy: { placement: { constraints: [node.hostname == h2] } }
`;

let bed: Bed;
/** files of the connections that must outlast everything */
const talks: string[] = [];
const endings: (() => void)[] = [];

const sh = async (host: number, script: string): Promise<string> =>
  ok(await bed.exec(host, ['sh', '-ec', script]), script);
const poll = <T>(read: () => T | Promise<T>) => expect.poll(read, { timeout: scene.HEAL_MS, interval: 250 });
const encrypt = (setting: 'on' | 'off') => tell(bed.host(1), 'network', 'encrypt', setting);
const shown = (action: () => Promise<unknown>) => countOnWire(bed, MARK, action);

const taskOn = (host: number, service = 'shop_each'): Promise<Placed> =>
  until(`${service} runs on h${host}`, scene.HEAL_MS, async () => {
    const found = (await running(bed, service)).find((container) => container.host === host);
    return found && placed(bed, found);
  });

/** Starts the talker in a container's network. It ends with its host. */
async function startIn({ container: { host, id } }: Placed, ...args: string[]): Promise<void> {
  const pid = `$(docker inspect --format '{{.State.Pid}}' ${id})`;
  await sh(
    host,
    `nsenter --target ${pid} --net ${NODE} ${TALKER} ${PORT} ${args.join(' ')} >/dev/null 2>&1 &`,
  );
}

async function serveIn(task: Placed): Promise<void> {
  await startIn(task);
  const { host, id } = task.container;
  await poll(
    async () => (await bed.docker(host, 'exec', id, 'cat', '/proc/net/tcp6', '/proc/net/tcp')).stdout,
  ).toContain(`:${Number(PORT).toString(16)} `);
}

async function talk(from: Placed, to: Placed): Promise<string> {
  // A container may get the same address after a power loss, while the former talker still writes its file.
  const file = join(bed.host(1).dir, `${from.address}-${to.address}-${Date.now()}`);
  await startIn(from, to.address, MARK, file);
  return file;
}

const echoesIn = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '0');

/** Waits until each connection has carried some more blocks. */
async function untilTalking(files = talks): Promise<void> {
  const before = files.map(echoesIn);
  const stalled = () => files.filter((file, at) => !(Number(echoesIn(file)) >= Number(before[at]) + 3));
  await poll(() => stalled().map((file) => `${file}: ${echoesIn(file)}`)).toEqual([]);
}

const untilReached = async (from: number, to: number): Promise<void> =>
  poll(async () => fetchFrom(bed, await taskOn(from), (await taskOn(to)).address)).toMatch(/^10\./);

/** Asks the task on h2, through h1, for the client's address. */
const clientSeen = async (): Promise<string> =>
  (
    await fetch(`http://${bed.host(1).address}:8082/cgi-bin/client`, { headers: { connection: 'close' } })
  ).text();

/** h1 and h2 use plain routes, and h2 listens at one address only, to which its tunnel is bound. */
const flagsOf = (host: number): string[] => [
  ...(host < 3 ? ['--network', 'host-gw'] : []),
  ...(host === 2 ? ['--listen', `${bed.host(2).address}:7946`] : []),
];
const start = (host: number) => bed.startAgent(host, { extraFlags: flagsOf(host) });
const joinMesh = async (host: number) => tell(bed.host(host), 'join', await tell(bed.host(1), 'invite'));
/** Each host sees only its own processes. */
const wireGuardOn = (host: number) => sh(host, 'pidof wireguard-go || true');

describe.skipIf(!available().ok)('an encrypted network', () => {
  beforeAll(async () => {
    bed = await raiseBed({ name: 'long-encryption', hosts: 3 });
    await Promise.all([prepareImages(bed), ...[1, 2, 3].map(start)]);
    await initMesh(bed.host(1));
    await joinMesh(2);
    await scene.deploy(bed, 1, 'shop', SHOP);
  });
  afterAll(async () => {
    for (const end of endings) end();
    await bed?.down();
  });

  it('begins with connections whose text shows on the wire', async () => {
    await untilReached(1, 2);
    const [one, two] = [await taskOn(1), await taskOn(2, 'shop_two')];
    await Promise.all([serveIn(one), serveIn(two)]);
    await poll(() => clientSeen().catch(String)).toContain(gatewayOf(load(bed.name).subnet));
    const outside = join(bed.host(1).dir, 'outside');
    const client = spawn(NODE, [TALKER, PORT, bed.host(1).address, MARK, outside], { stdio: 'ignore' });
    endings.push(() => client.kill());
    talks.push(await talk(one, two), await talk(two, one), outside);
    expect(await shown(untilTalking)).toBeGreaterThan(0);
  });

  it("takes over open connections with large answers, and keeps the client's address (rules X2, X4)", async () => {
    await encrypt('on');
    expect(await shown(untilTalking)).toBe(0);
    expect(await clientSeen()).toContain(gatewayOf(load(bed.name).subnet));
    const [one, two] = [await taskOn(1), await taskOn(2)];
    const ping = ['exec', one.container.id, 'ping', '-c', '1', '-W', '2', '-s', '4000', two.address];
    await poll(async () => (await bed.docker(1, ...ping)).code).toBe(0);
    await tell(bed.host(1), 'doctor', '--network');
    expect(await sh(1, `ip route get ${two.address}`)).toContain('dev shoalwg');
  });

  it('keeps its private key out of command lines, files and logs (rule X1)', async () => {
    const places = `/proc/[0-9]*/cmdline /proc/[0-9]*/environ /run/shoal ${bed.host(1).logFile}`;
    const script = `wg show shoalwg private-key >/run/key; test -s /run/key; grep -rslF -f /run/key ${places} || true`;
    expect(await sh(1, script)).toBe('');
  });

  it('sends nothing plain while its port is blocked, and names lead to no published port (rule X3)', async () => {
    const rule = 'PREROUTING -t raw -p udp --dport 7949 -j DROP';
    const count = await shown(async () => {
      await sh(2, `iptables -I ${rule}`);
      // A new agent checks its paths at once.
      await bed.stopAgent(1);
      await start(1);
      await poll(() => problemsAt(bed.host(1))).toContain('overlay-fault h2');
      const down = { encryption: 'down', fault: expect.stringContaining('7949') };
      await poll(() => doctorAt(bed.host(1), '--network')).toMatchObject({ code: 1, pairs: [down, down] });
      const names = await namesFrom(bed, (await taskOn(1)).container, 'tasks.two');
      expect(names).toEqual([(await taskOn(2, 'shop_two')).address]);
      await sh(2, `iptables -D ${rule}`);
      await untilTalking();
    });
    expect(count).toBe(0);
  });

  it('starts wireguard-go again, which outlives the agent, and sends nothing plain without both and the firewall', async () => {
    const count = await shown(async () => {
      await sh(2, `kill -KILL ${await wireGuardOn(2)}`);
      await untilTalking();
      const pid = await wireGuardOn(1);
      await bed.stopAgent(1, 'SIGKILL');
      await untilTalking();
      await sh(1, `kill -KILL ${pid}`);
      await sleep(LISTEN_MS);
      await sh(1, 'nft delete table ip shoal');
      await sleep(LISTEN_MS);
      await start(1);
      await untilTalking();
    });
    expect(count).toBe(0);
  });

  it('repairs a deleted tunnel, route and peer', async () => {
    const count = await shown(async () => {
      await sh(1, 'ip link delete shoalvx');
      await untilTalking();
      await sh(1, 'ip route flush dev shoalwg metric 249');
      await poll(() => sh(1, 'ip route show dev shoalwg')).toContain('/24');
      await sh(2, 'wg set shoalwg peer "$(wg show shoalwg peers)" remove');
      await untilTalking();
    });
    expect(count).toBe(0);
  });

  it('includes a host that joins, and one that returns at another address after a power loss', async () => {
    const meet = async (): Promise<void> => {
      const [one, three] = [await taskOn(1), await taskOn(3)];
      await serveIn(three);
      await untilReached(3, 1);
      await untilTalking([await talk(one, three), await talk(three, one)]);
    };
    const count = await shown(async () => {
      await joinMesh(3);
      await meet();
      await bed.kill(3);
      await poll(() => sh(1, 'wg show shoalwg peers | wc -l')).toBe('1');
      await sleep(LISTEN_MS);
      await bed.raise(3, { address: bed.host(3).address.replace(/\d+$/, '33') });
      await meet();
    });
    expect(count).toBe(0);
  });

  it('changes back to plain and over again with the same connections', async () => {
    await encrypt('off');
    await poll(() => Promise.all([1, 2, 3].map(wireGuardOn))).toEqual(['', '', '']);
    expect(await shown(untilTalking)).toBeGreaterThan(0);
    await untilReached(3, 1);
    await encrypt('on');
    expect(await shown(untilTalking)).toBe(0);
  });

  it('drops the packets of a removed host, whose kernel goes on sending', async () => {
    const [one, three] = [await taskOn(1), await taskOn(3)];
    const received = () => sh(1, `nft list chain ip seen came | grep -o 'packets [0-9]*'`);
    const rule = `chain came { type filter hook prerouting priority -400; ip saddr ${three.address} counter; }`;
    await sh(1, `echo 'table ip seen { ${rule}; }' | nft -f -`);
    await poll(received).not.toBe('packets 0');
    const count = await shown(async () => {
      bed.freeze(3);
      await poll(() => scene.cli(bed.host(1), 'host', 'remove', 'h3', '--force')).toMatchObject({ code: 0 });
      await poll(() => sh(1, 'wg show shoalwg peers | wc -l')).toBe('1');
      const before = await received();
      expect(await fetchFrom(bed, three, one.address)).toBe(null);
      expect(await received()).toBe(before);
    });
    expect(count).toBe(0);
  });

  it('leaves no trace on a host that leaves', async () => {
    await tell(bed.host(2), 'leave', '--force');
    await poll(async () => [...(await traces(bed, 2)), await wireGuardOn(2)]).toEqual(['']);
  });
});
