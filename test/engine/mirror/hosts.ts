/** The part of an agent that mirrors need, around a real engine. */
import { join } from 'node:path';
import { withVolumeArrivals } from '../../../agent/data/volumes/arrivals.ts';
import type { Engine } from '../../../agent/drivers/engine/engine.ts';
import type { CallStream } from '../../../agent/drivers/mesh/mesh.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { decode } from '../../../protocol/base/wire/codec.ts';

export const [H1, H2] = ['h1', 'h2'] as [HostId, HostId];

type Serve = (request: unknown, stream: CallStream) => Promise<void>;

/** `serve` answers the calls to any other host. */
export function hostAround(engine: Engine, dir: string, self: HostId, serve?: Serve) {
  const hosts = new Map([H1, H2].map((name) => [name, { body: { name, version: '0.3.0' } }]));
  const state = { self, table: { hosts }, membership: { peers: new Map() } } as unknown as State;
  async function call(): Promise<CallStream> {
    const [near, far] = streamPair();
    far
      .read()
      .then((first) => serve?.(decode(first!), far))
      .catch(() => far.abort('failed'));
    return near;
  }
  return {
    engine: withVolumeArrivals(engine, join(dir, `arrivals-${self}.json`), async () => undefined),
    loop: { read: <T>(look: (state: State) => T): T => look(state) },
    mesh: { call },
  };
}

function streamPair(): [CallStream, CallStream] {
  const over = new AbortController();
  const pipes = [
    new TransformStream<Uint8Array>({}, {}, { highWaterMark: 4 }),
    new TransformStream<Uint8Array>({}, {}, { highWaterMark: 4 }),
  ];
  const broken = new Promise<never>((_, reject) =>
    over.signal.addEventListener('abort', () => reject(new Error('connection was lost'))),
  );
  broken.catch(() => undefined);
  const endOf = (side: number): CallStream => {
    const [reader, writer] = [pipes[side]!.readable.getReader(), pipes[1 - side]!.writable.getWriter()];
    return {
      read: async () => (await Promise.race([reader.read(), broken])).value,
      write: (message) => Promise.race([writer.write(message), broken]),
      end: () => writer.close(),
      abort: () => over.abort(),
      closed: over.signal,
    };
  };
  return [endOf(0), endOf(1)];
}
