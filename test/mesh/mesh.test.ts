import { connect, createServer } from 'node:net';
import type { Libp2p } from '@libp2p/interface';
import { afterEach, describe, expect, test } from 'vitest';
import { generateKeys } from '../../agent/base/keys/node-crypto.ts';
import { toMultiaddr } from '../../agent/drivers/mesh/address.ts';
import { encodeFrame } from '../../agent/drivers/mesh/frame-stream.ts';
import { createFloodPubsub, FLOOD_TOPIC } from '../../agent/drivers/mesh/gossip.ts';
import { CALL_PROTOCOL } from '../../agent/drivers/mesh/mesh.ts';
import { createLibp2pNode } from '../../agent/drivers/mesh/node.ts';
import { UNICAST_PROTOCOL } from '../../agent/drivers/mesh/outbox.ts';
import { probeTcp } from '../../agent/drivers/mesh/probe.ts';
import {
  bytesOf,
  cable,
  closeAll,
  dialled,
  floodStands,
  fullMesh,
  link,
  newParty,
  newRoot,
  startNode,
  stop,
  type TestNode,
  until,
} from './nodes.ts';

afterEach(closeAll);

const count = (texts: string[], prefix: string): number =>
  texts.filter((text) => text.startsWith(prefix)).length;

async function startNodes(size: number, root = newRoot()): Promise<TestNode[]> {
  return Promise.all(Array.from({ length: size }, () => startNode(root)));
}

describe('five neighbours', () => {
  test('each get every flood exactly once', async () => {
    const nodes = await startNodes(5);
    fullMesh(nodes);
    await floodStands(nodes);
    const each = 20;
    for (let i = 0; i < each; i++) {
      nodes.forEach((node, at) => {
        node.mesh.broadcast(bytesOf(`news ${at} ${i}`));
      });
    }
    await until('all floods', () => nodes.every((node) => count(node.floods, 'news') >= 4 * each));
    // A late copy would arrive before this marker, which takes the same paths after it.
    await floodStands(nodes);
    for (const node of nodes) {
      expect(new Set(node.floods).size).toBe(node.floods.length);
      expect(count(node.floods, 'news')).toBe(4 * each);
    }
    // Two hosts that dial each other at once may report both connections.
    for (const node of nodes) expect([new Set(node.up).size, node.down]).toEqual([4, []]);
  });

  test('get messages in order, large and small', async () => {
    const [a, b] = await startNodes(2);
    // Only one node dials: a late second connection would replace the first, with the messages on it.
    a!.mesh.setLinks([b!.target()]);
    const messages = Array.from({ length: 200 }, (_, i) => `${i} ${'x'.repeat(i % 20 === 0 ? 200_000 : i)}`);
    for (const text of messages) a!.mesh.send(b!.host, bytesOf(text));
    await until('all messages', () => b!.frames.length === messages.length);
    expect(b!.frames.map(({ text }) => text)).toEqual(messages);
    expect(new Set(b!.frames.map(({ from }) => from))).toEqual(new Set([a!.host]));
  });

  test('connect again to a host that restarts, and it gets the flood', async () => {
    const root = newRoot();
    const nodes = await startNodes(5, root);
    fullMesh(nodes);
    await floodStands(nodes);
    const [lost] = nodes.splice(2, 1);
    const port = lost!.mesh.address.port;
    await stop(lost!);
    await until('its end is seen', () => nodes.every((node) => node.down.includes(lost!.host)));
    const back = await startNode(root, { party: lost!.party, port });
    await until('all link again', () => new Set(back.up).size === 4);
    fullMesh([...nodes, back]);
    await floodStands([...nodes, back]);
  });
});

describe('strangers', () => {
  test('a host of another mesh fails in the handshake', async () => {
    const [a] = await startNodes(1);
    const stranger = await startNode(newRoot());
    await expect
      .poll(() => dialled(stranger.mesh, a!.mesh.address.port))
      .toMatch(/not an agent of this mesh/);
    expect([...a!.up, ...stranger.up]).toEqual([]);
  });

  test.each([
    ['a forged certificate chain', () => newRoot()],
    ['no certificate chain', () => undefined],
  ])('a host with %s gets no gossip, and its connections end', async (_, forger) => {
    const root = newRoot();
    const nodes = await startNodes(3, root);
    fullMesh(nodes);
    await floodStands(nodes);
    const forgery = forger();
    const party = newParty(forgery ?? root);
    const stranger = await startNode(root, { party, chain: forgery ? party.chain : [] });
    stranger.mesh.setLinks(nodes.map((node) => node.target()));
    for (const node of nodes) {
      await expect.poll(() => dialled(stranger.mesh, node.mesh.address.port)).toMatch(/refused this host/);
    }
    nodes[0]!.mesh.broadcast(bytesOf('members only'));
    stranger.mesh.broadcast(bytesOf('poison'));
    await floodStands(nodes);
    expect(nodes.map((node) => count(node.floods, 'members only'))).toEqual([0, 1, 1]);
    expect(nodes.map((node) => count(node.floods, 'poison'))).toEqual([0, 0, 0]);
    expect([stranger.floods, stranger.frames, stranger.up]).toEqual([[], [], []]);
    for (const node of nodes) expect(node.up).not.toContain(stranger.host);
  });

  test("a member with another host's chain, and a revoked member, are refused", async () => {
    const root = newRoot();
    const victim = newParty(root);
    const admitter = { admit: () => ({ refused: 'its invite was revoked' }), admissions: [], keep: () => {} };
    const a = await startNode(root, { admitter });
    const thief = await startNode(root, { chain: victim.chain });
    await expect.poll(() => dialled(thief.mesh, a.mesh.address.port)).toMatch(/belongs to another key/);
    const banned = await startNode(root, { party: victim });
    await expect.poll(() => dialled(banned.mesh, a.mesh.address.port)).toMatch(/was revoked/);
    expect(a.up).toEqual([]);
  });

  test('a peer that sends no greeting is disconnected, whatever else it sends', async () => {
    const root = newRoot();
    const nodes = await startNodes(2, root);
    fullMesh(nodes);
    await floodStands(nodes);
    const port = nodes[0]!.mesh.address.port;
    const mute = connect(port, '127.0.0.1');
    const muteEnd = new Promise((resolve) => mute.on('error', resolve).on('close', resolve));
    const intruder = await createIntruder(root.mesh);
    const connection = await intruder.dial(toMultiaddr('127.0.0.1', port));
    const cut = new Promise((resolve) => connection.addEventListener('close', resolve));
    const gossip = await connection.newStream(['/meshsub/1.2.0']);
    gossip.send(gossipRpc(FLOOD_TOPIC, 'poison'));
    const frames = await connection.newStream([UNICAST_PROTOCOL]);
    frames.send(encodeFrame(bytesOf('poison')));
    const calls = await connection.newStream([CALL_PROTOCOL]);
    calls.send(encodeFrame(bytesOf('poison')));
    await Promise.all([cut, muteEnd]);
    await intruder.stop();
    await floodStands(nodes);
    for (const node of nodes) expect([node.floods, node.frames, node.calls]).toEqual([[], [], []]);
  });
});

/** Makes a node that passes the handshake, since a mesh's id is no secret, but has no certificate. */
async function createIntruder(mesh: string): Promise<Libp2p> {
  const { seed } = generateKeys('ed25519');
  const gossip = createFloodPubsub(() => Promise.reject(new Error('not here')));
  const node = await createLibp2pNode({
    expected: new Map(),
    lives: () => false,
    seed,
    mesh,
    listen: { address: '127.0.0.1', port: 0 },
    gossip,
  });
  await node.start();
  return node;
}

/**
 * Writes gossipsub's protobuf by hand: RPC { subscriptions: [{ subscribe, topic }], publish: [{ data, topic
 * }] }.
 */
function gossipRpc(topic: string, data: string): Uint8Array {
  const field = (number: number, bytes: Buffer): Buffer =>
    Buffer.concat([Buffer.from([(number << 3) | 2, bytes.length]), bytes]);
  const subscription = Buffer.concat([Buffer.from([0x08, 1]), field(2, Buffer.from(topic))]);
  const message = Buffer.concat([field(2, Buffer.from(data)), field(4, Buffer.from(topic))]);
  const rpc = Buffer.concat([field(1, subscription), field(2, message)]);
  return Buffer.concat([Buffer.from([rpc.length]), rpc]);
}

describe('links that change', () => {
  test('the flood follows setLinks, and also uses links that only one side wants', async () => {
    const nodes = await startNodes(3);
    const [a, b, c] = nodes;
    link(nodes, (i) => [[1], [0, 2], [1]][i]!);
    await floodStands(nodes);
    a!.mesh.setLinks([]);
    b!.mesh.setLinks([c!.target()]);
    await floodStands([b!, c!]);
    b!.mesh.broadcast(bytesOf('without a'));
    await floodStands([b!, c!]);
    expect([a!.floods, c!.floods]).toEqual([[], ['without a']]);
    a!.mesh.setLinks([b!.target()]);
    await floodStands(nodes);
  });

  test('a frozen peer delays no other one, and a new connection replaces the dead one', async () => {
    const nodes = await startNodes(3);
    const [a, b, c] = nodes;
    const wire = await cable(b!.mesh.address.port);
    a!.mesh.setLinks([{ ...b!.target(), port: wire.port }, c!.target()]);
    c!.mesh.setLinks([a!.target()]);
    await floodStands(nodes);
    const old = performance.now() + 1_100;
    await until('the links are old', () => performance.now() > old);
    wire.freeze();
    for (let i = 0; i < 40; i++) a!.mesh.send(b!.host, new Uint8Array(1_000_000));
    a!.mesh.broadcast(bytesOf('still here'));
    a!.mesh.send(c!.host, bytesOf('hello'));
    await until('the other hears', () => c!.frames.length === 1 && c!.floods.includes('still here'));
    expect(a!.log.filter((line) => line.includes('bytes are already waiting'))).toHaveLength(1);
    expect(a!.down).toEqual([]);

    await expect.poll(() => dialled(b!.mesh, a!.mesh.address.port)).toBe(a!.host);
    // Messages that had not left go over the new connection. The stream of the dead one is given up with it.
    await until('the queue has moved', () => b!.frames.length >= 14);
    a!.mesh.send(b!.host, bytesOf('over the new one'));
    await until('it arrives', () => b!.frames.some(({ text }) => text === 'over the new one'));
    await floodStands(nodes);
    wire.cut();
    expect([a!.down, b!.down]).toEqual([[], []]);
  });

  test('a dropped neighbour is dialled again', async () => {
    const nodes = await startNodes(2);
    fullMesh(nodes);
    await floodStands(nodes);
    nodes[0]!.mesh.drop(nodes[1]!.host);
    await until('down and up again', () =>
      nodes.every(({ up, down }) => down.length > 0 && up.length > down.length),
    );
    await floodStands(nodes);
  });

  test('links on demand end when they are not used, and neighbours stay', async () => {
    const root = newRoot();
    const nodes = await Promise.all([0, 1, 2].map(() => startNode(root, { idleMs: 300 })));
    const [a, b, c] = nodes;
    a!.mesh.setLinks([b!.target()]);
    a!.mesh.know([c!.target()]);
    await floodStands([a!, b!]);
    a!.mesh.send(c!.host, bytesOf('x'));
    await until('it ends', () => a!.down.length > 0 && c!.down.length > 0);
    expect([a!.down, b!.down, c!.down]).toEqual([[c!.host], [], [a!.host]]);
  });
});

describe('links on demand', () => {
  test('carry messages and calls between hosts that are not neighbours, but no flood', async () => {
    const [a, b, c] = await startNodes(3);
    a!.mesh.setLinks([b!.target()]);
    b!.mesh.setLinks([a!.target()]);
    a!.mesh.know([c!.target()]);
    a!.mesh.send(c!.host, bytesOf('hello'));
    await until('the message', () => c!.frames.length === 1);
    c!.mesh.send(a!.host, bytesOf('and back'));
    await until('the answer', () => a!.frames.length === 1);
    await floodStands([a!, b!]);
    expect(c!.floods).toEqual([]);
    expect(a!.down).toEqual([]);
  });

  test('carry calls both ways, and tell an end from a lost connection', async () => {
    const [a, b] = await startNodes(2);
    fullMesh([a!, b!]);
    const stop = new AbortController();
    const call = await a!.mesh.call(b!.host, stop.signal);
    await call.write(bytesOf('logs please'));
    await until('the call', () => b!.calls.length === 1);
    const served = b!.calls[0]!;
    expect(Buffer.from((await served.read())!).toString()).toBe('logs please');
    for (let i = 0; i < 3; i++) await served.write(bytesOf(`line ${i}`));
    await served.end();
    const lines: string[] = [];
    for (let line = await call.read(); line; line = await call.read())
      lines.push(Buffer.from(line).toString());
    expect(lines).toEqual(['line 0', 'line 1', 'line 2']);

    const cut = await a!.mesh.call(b!.host, stop.signal);
    await until('the second call', () => b!.calls.length === 2);
    const reading = cut.read();
    b!.mesh.drop(a!.host);
    await expect(reading).rejects.toThrow();
    const cancelled = await a!.mesh.call(b!.host, stop.signal);
    await until('the third call', () => b!.calls.length === 3);
    stop.abort();
    await until('the server sees it', () => b!.calls[2]!.closed.aborted);
    expect(cancelled.closed.aborted).toBe(true);
  });

  test('slow a writer down while its reader pauses', async () => {
    const [a, b] = await startNodes(2);
    fullMesh([a!, b!]);
    const call = await a!.mesh.call(b!.host, new AbortController().signal);
    let written = 0;
    const chunk = new Uint8Array(100_000);
    const total = 200;
    const writing = (async () => {
      for (; written < total; written++) await call.write(chunk);
      await call.end();
    })();
    await until('the call', () => b!.calls.length === 1);
    await settled(() => written);
    expect(written).toBeLessThan(total / 2);
    let got = 0;
    while (await b!.calls[0]!.read()) got++;
    await writing;
    expect(got).toBe(total);
  });

  test('log messages that cannot be delivered, and throw nothing', async () => {
    const [a] = await startNodes(1);
    const gone = newParty(newRoot());
    const target = { host: 'gone', publicKey: gone.keys.publicKey, address: '127.0.0.1', port: 1 };
    a!.mesh.know([target]);
    a!.mesh.send('gone', bytesOf('x'));
    a!.mesh.send('nobody', bytesOf('x'));
    a!.mesh.send('gone', new Uint8Array(2_000_000));
    a!.mesh.broadcast(new Uint8Array(2_000_000));
    await until('both are logged', () => a!.log.length >= 4);
    await expect(a!.mesh.call('gone', new AbortController().signal)).rejects.toThrow(
      /^it (did not answer a moment ago|does not answer.* 127\.0\.0\.1:1)/,
    );
  });
});

/** Resolves when the number no longer grows. */
async function settled(value: () => number): Promise<void> {
  let last = -1;
  let still = 0;
  await until('it settles', () => {
    still = value() === last ? still + 1 : 0;
    last = value();
    return still > 40;
  });
}

describe('sixteen hosts on one address', () => {
  test('flood to all over a ring with four links each', async () => {
    const nodes = await startNodes(16);
    link(nodes, (i) => [1, 2, 14, 15].map((step) => (i + step) % 16));
    await floodStands(nodes);
    for (let i = 0; i < 10; i++) nodes[i]!.mesh.broadcast(bytesOf(`ring ${i}`));
    await until('all', () => nodes.every((node, at) => count(node.floods, 'ring') === (at < 10 ? 9 : 10)));
    await floodStands(nodes);
    for (const node of nodes) expect(new Set(node.floods).size).toBe(node.floods.length);
  });

  test('flood from one host to its fifteen neighbours', async () => {
    const nodes = await startNodes(16);
    link(nodes, (i) => (i === 0 ? nodes.map((_, j) => j).slice(1) : [0]));
    await floodStands(nodes);
  });
});

describe('addresses', () => {
  test('an address in use gives one clear line', async () => {
    const root = newRoot();
    const first = await startNode(root);
    await expect(startNode(root, { port: first.mesh.address.port })).rejects.toThrow(
      /^cannot listen on 127\.0\.0\.1:\d+: the address is in use/,
    );
  });

  test("a seed that does not listen, and this host's own address, give one clear line each", async () => {
    const [a] = await startNodes(1);
    await expect(a!.mesh.dial('127.0.0.1', 1)).rejects.toThrow(
      /^127\.0\.0\.1:1: nothing is listening on that port/,
    );
    await expect(a!.mesh.dial('127.0.0.1', a!.mesh.address.port)).rejects.toThrow(/this host itself/);
  });

  test('a seed can be dialled by address and by name, and answers with its id', async () => {
    const [a, b] = await startNodes(2);
    await expect.poll(() => dialled(a!.mesh, b!.mesh.address.port)).toBe(b!.host);
    await expect.poll(() => dialled(b!.mesh, a!.mesh.address.port, 'localhost')).toBe(a!.host);
    // A second connection that comes late replaces the first, and the host is reported again.
    expect([new Set(a!.up), new Set(b!.up)]).toEqual([new Set([b!.host]), new Set([a!.host])]);
  });

  test('the TCP probe tells open, refused and silent ports apart', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await until('listening', () => server.listening);
    const address = server.address();
    const port = typeof address === 'object' && address ? address.port : 0;
    expect(await probeTcp('127.0.0.1', port, 60_000)).toBe('open');
    server.close();
    expect(await probeTcp('127.0.0.1', port, 60_000)).toBe('refused');
    expect(await probeTcp('no-such-host.invalid', 1, 60_000)).toBe('unreachable');
  });
});
