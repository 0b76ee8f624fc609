/**
 * No state of a connection ends the agent. These tests use real nodes, and close the layers below yamux at
 * chosen moments.
 */
import { randomBytes } from 'node:crypto';
import type { Connection, Libp2p, MessageStream, StreamMuxer } from '@libp2p/interface';
import { tcp } from '@libp2p/tcp';
import { createLibp2p } from 'libp2p';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { lineLimitedYamux, noiseRequiringMuxer } from '../../agent/drivers/mesh/negotiation.ts';
import { until } from './nodes.ts';

const PROTOCOL = '/test';
const nodes: Libp2p[] = [];

afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

async function startNode(): Promise<Libp2p> {
  const node = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noiseRequiringMuxer()],
    streamMuxers: [lineLimitedYamux()],
    connectionMonitor: { enabled: false },
  });
  nodes.push(node);
  await node.handle(PROTOCOL, (stream) => {
    stream.addEventListener('message', ({ data }) => void stream.send(data));
  });
  return node;
}

interface Layers {
  connection: Connection;
  muxer: StreamMuxer;
  socket: MessageStream & { onTransportClosed(): void };
}

async function connect(): Promise<Layers> {
  const [near, far] = await Promise.all([startNode(), startNode()]);
  const connection = await near.dial(far.getMultiaddrs());
  return { connection, muxer: Reflect.get(connection, 'muxer'), socket: Reflect.get(connection, 'maConn') };
}

const ENDS: Record<string, (layers: Layers) => void> = {
  aborted: ({ connection }) => connection.abort(new Error('replaced')),
  broken: ({ socket }) => socket.abort(new Error('reset')),
  closed: ({ socket }) => socket.onTransportClosed(),
  closing: ({ socket }) => void socket.close().catch(() => {}),
};

describe.each(Object.entries(ENDS))('a connection that is %s', (_, end) => {
  test('fails a stream that was just opened, and throws nothing where nobody can catch it', async () => {
    const layers = await connect();
    const deferred: (() => void)[] = [];
    const spy = vi.spyOn(globalThis, 'queueMicrotask').mockImplementation((task) => void deferred.push(task));
    const refused = expect(layers.connection.newStream(PROTOCOL)).rejects.toThrow();
    spy.mockRestore();
    end(layers);
    expect(deferred).toHaveLength(1);
    expect(deferred[0]).not.toThrow();
    await refused;
  });

  test('lets a paused reader go on', async () => {
    const layers = await connect();
    const stream = await layers.connection.newStream(PROTOCOL);
    stream.pause();
    stream.send(randomBytes(100));
    await until('the echo', () => stream.readBufferLength > 0);
    end(layers);
    expect(() => stream.readStatus === 'paused' && stream.resume()).not.toThrow();
  });

  test('can be aborted', async () => {
    const layers = await connect();
    end(layers);
    expect(() => layers.connection.abort(new Error('too late'))).not.toThrow();
  });

  test('tells a writer that its data was not sent', async () => {
    const layers = await connect();
    const stream = await layers.connection.newStream(PROTOCOL);
    end(layers);
    expect(() => stream.send(randomBytes(100))).toThrow('Cannot write');
  });
});

test('other errors are still thrown', async () => {
  const { muxer, socket } = await connect();
  vi.spyOn(socket, 'send').mockImplementation(() => {
    throw new TypeError('a bug');
  });
  expect(() => muxer.abort(new Error('replaced'))).toThrow('a bug');
});
