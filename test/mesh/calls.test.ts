/**
 * Calls between agents over real links: a command with input and output, and peers that do not know or allow
 * a call.
 */
import { afterEach, describe, expect, test } from 'vitest';
import { remoteNetworkCheckup } from '../../agent/between/calls/checkup.ts';
import { fetchEndedContainers } from '../../agent/between/calls/ended.ts';
import { remoteExec } from '../../agent/between/calls/exec.ts';
import { beginCall, CallRefused } from '../../agent/between/calls/opening.ts';
import type { Engine, ExecOptions, ExecOutput, ExecSession } from '../../agent/drivers/engine/engine.ts';
import type { CallStream } from '../../agent/drivers/mesh/mesh.ts';
import type { Loop } from '../../agent/loop/loop.ts';
import { type CallHandlerContext, serveCall } from '../../agent/serve/api/calls.ts';
import { decode, encode } from '../../protocol/base/wire/codec.ts';
import { closeAll, newRoot, startNode, type TestNode, until } from './nodes.ts';

afterEach(closeAll);

const PEER = { name: 'old-host', version: '0.0.9' };
const EXEC_OPTIONS: ExecOptions = { command: ['cat'], env: [], tty: false, input: true };

/** Opens a call from one node, and returns both ends of it. */
async function pairOfCalls(): Promise<{ call: CallStream; served: CallStream; nodes: TestNode[] }> {
  const root = newRoot();
  const nodes = [await startNode(root), await startNode(root)];
  // Only one node dials: on a busy machine, a second connection would replace the first.
  nodes[0]!.mesh.setLinks([nodes[1]!.target()]);
  await until('the link', () => nodes[0]!.up.length > 0);
  const call = await nodes[0]!.mesh.call(nodes[1]!.host, new AbortController().signal);
  await until('the call', () => nodes[1]!.calls.length === 1);
  return { call, served: nodes[1]!.calls[0]!, nodes };
}

const never: Engine['exec'] = async () => {
  throw new Error('nothing may be begun');
};

const context = (exec: Engine['exec'] = never, isOperator = true): CallHandlerContext => ({
  endedOf: async () => [],
  member: () => undefined,
  domains: () => expect.unreachable('no proxy may be asked'),
  images: { list: () => expect.unreachable(), prune: () => expect.unreachable() },
  network: null,
  firewall: {
    known: () => [],
    look: async () => [],
    chainsFault: async () => null,
    close: async () => undefined,
  },
  engine: {
    exec,
    endpoint: () => Promise.reject(new Error('no container has an address')),
    attach: () => Promise.reject(new Error('no command waits')),
    checkLogin: async () => ({}),
    copy: async () => {
      throw new Error('nothing may be copied');
    },
    start: () => undefined,
    perform: () => undefined,
    async *logs() {},
    readTag: async () => null,
    usage: async () => ({ cpuMille: 0, memoryMille: 0 }),
    hasImage: async () => false,
    imageLayers: async () => [],
    layerChains: async () => [],
    saveImage: () => Promise.reject(new Error('no images')),
    loadImage: () => Promise.reject(new Error('no images')),
    containerUsage: async () => [],
    volumes: async () => [],
    removeVolume: async () => undefined,
    arrive: () => Promise.reject(new Error('nothing may be copied')),
    volumeFolder: async () => '/nowhere',
    freezeVolume: async () => {
      throw new Error('nothing may be copied');
    },
    close: async () => undefined,
  },
  events: {
    add: () => undefined,
    since: () => [],
    onAdded: () => () => undefined,
    close: async () => undefined,
  },
  isOperator: () => isOperator,
  targetOf: (host) => (host === 'known' ? { host, address: '127.0.0.1', port: 1, echo: null } : null),
  log: () => undefined,
});

/**
 * A command that returns its input and ends with code 3 when the input ends. It notes each `resize` and
 * `close`.
 */
function echo(): ExecSession & { sizes: string[]; closed: number } {
  const pieces: Uint8Array[] = [];
  let wake = (): void => undefined;
  let ended = false;
  async function* output(): AsyncIterable<ExecOutput> {
    while (!ended || pieces.length > 0) {
      const bytes = pieces.shift();
      if (bytes) yield { stream: 'stderr', bytes };
      else
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
    }
  }
  const session = {
    sizes: [] as string[],
    closed: 0,
    output: output(),
    exitCode: async () => 3,
    write: async (bytes: Uint8Array) => {
      pieces.push(bytes);
      wake();
      while (pieces.length > 4) await new Promise((resolve) => setImmediate(resolve));
    },
    endInput: () => {
      ended = true;
      wake();
    },
    resize: ({ columns, rows }: { columns: number; rows: number }) =>
      void session.sizes.push(`${columns}x${rows}`),
    close: () => {
      session.closed += 1;
      session.endInput();
    },
  };
  return session;
}

/** Starts the command on another host, and returns this host's end of it. */
async function begun(command: ExecSession) {
  const { call, served, nodes } = await pairOfCalls();
  const answers = context(async () => command);
  void serveCall(answers, 'caller', served);
  return { session: await remoteExec(call, 'box', EXEC_OPTIONS, PEER), nodes };
}

describe('a command on another host', () => {
  test('gets its input and sizes and returns its output and code, whatever the amount', async () => {
    const command = echo();
    const { session } = await begun(command);
    session.resize({ columns: 90, rows: 30 });
    const large = new Uint8Array(3_000_000).map((_, at) => at % 251);
    const writing = session.write(large).then(() => session.endInput());
    const got: Uint8Array[] = [];
    for await (const { stream, bytes } of session.output) {
      expect(stream).toBe('stderr');
      got.push(bytes);
    }
    await writing;
    expect(Buffer.concat(got).equals(large)).toBe(true);
    expect(await session.exitCode()).toBe(3);
    expect(command.sizes).toEqual(['90x30']);
  });

  test('waits while its output is not read', async () => {
    let given = 0;
    const flood = async function* (): AsyncIterable<ExecOutput> {
      for (; given < 400; given += 1) yield { stream: 'stdout', bytes: new Uint8Array(50_000) };
    };
    const { session } = await begun({ ...echo(), output: flood() });
    const reader = session.output[Symbol.asyncIterator]();
    await reader.next();
    let before = -1;
    await until('the flood stands still', () => {
      const still = given === before;
      before = given;
      return still;
    });
    expect(given).toBeLessThan(200);
    let count = 1;
    while (!(await reader.next()).done) count += 1;
    expect(count).toBe(400);
  });

  test('is closed when its caller is gone', async () => {
    const command = echo();
    const { session } = await begun(command);
    session.close();
    await until('it is let go', () => command.closed > 0);
  });

  test('does not look finished when the connection is lost', async () => {
    const { session, nodes } = await begun(echo());
    const reading = session.output[Symbol.asyncIterator]().next();
    nodes[1]!.mesh.drop(nodes[0]!.host);
    await expect(reading).rejects.toThrow(/connection was lost|reset|closed/);
  });
});

test.each([
  [
    'a task has restarted',
    (call: CallStream) => beginCall(call, 'restart', { slot: 'web.1' }, PEER).then(() => call.end()),
  ],
  ['it has listed the ended containers', (call: CallStream) => fetchEndedContainers(call, 'web', PEER)],
])('a call ends for both hosts once %s', async (_, ask) => {
  const { call, served } = await pairOfCalls();
  const command: Loop['command'] = (_, done) => done({ ok: true, data: null, kept: {} as never });
  void serveCall({ ...context(), member: () => ({ loop: { command } }) as never }, 'caller', served);
  await ask(call);
  await until('the end of the call', () => call.closed.aborted && served.closed.aborted);
});

test('a checkup passes on whole commands, however long', async () => {
  const { call, served } = await pairOfCalls();
  const fault = `to allow it: ${'nft insert rule inet filter input udp dport 7948 accept && '.repeat(20)}`;
  const firewall = {
    known: () => [],
    look: async () => [fault],
    chainsFault: async () => null,
    close: async () => undefined,
  };
  void serveCall({ ...context(), firewall }, 'caller', served);
  expect((await remoteNetworkCheckup(call, PEER)).faults).toEqual([fault]);
});

describe('a peer refuses a call', () => {
  const refusal = async (serve: (served: CallStream) => void): Promise<CallRefused> => {
    const { call, served } = await pairOfCalls();
    serve(served);
    const error = await remoteExec(call, 'box', EXEC_OPTIONS, PEER).catch((thrown: unknown) => thrown);
    if (!(error instanceof CallRefused)) throw new Error(`not refused: ${String(error)}`);
    return error;
  };

  test('that its version does not know', async () => {
    // An old agent reads the request and resets the stream.
    const { message } = await refusal(async (served) => {
      await served.read();
      served.abort('request.call: expected one of logs');
    });
    expect(message).toBe('the agent of old-host (version 0.0.9) does not know exec yet: update it');
  });

  test('if the caller is no operator, or the command cannot start', async () => {
    const worker = await refusal((served) => void serveCall(context(never, false), 'caller', served));
    expect(worker).toMatchObject({
      code: 'NOT_ALLOWED',
      message: expect.stringContaining('joined as a worker'),
    });
    const failing = context(() => Promise.reject(new Error('container box is not running')));
    const stopped = await refusal((served) => void serveCall(failing, 'caller', served));
    expect(stopped).toMatchObject({ code: 'NOT_RUNNING', message: 'container box is not running' });
  });

  test.each(['takeVolumes', 'mirror', 'volumeData'])(
    '%s while its agent starts, which is not too old',
    async (name) => {
      const { call, served } = await pairOfCalls();
      void serveCall(context(), 'caller', served);
      await expect(beginCall(call, name, {}, PEER)).rejects.toThrow('still starting: try again');
    },
  );

  test('if a worker asks for a checkup', async () => {
    const { call, served } = await pairOfCalls();
    void serveCall(context(never, false), 'caller', served);
    await expect(remoteNetworkCheckup(call, PEER)).rejects.toMatchObject({ code: 'NOT_ALLOWED' });
  });

  test('to try addresses of hosts that it does not know', async () => {
    const { call, served } = await pairOfCalls();
    void serveCall(context(), 'caller', served);
    const checkup = await remoteNetworkCheckup(call, PEER);
    const tried = { address: '10.0.0.1', port: 22, echo: { address: '10.0.0.2', port: 22 } };
    const reached = await checkup.reach([
      { host: 'stranger', ...tried },
      { host: 'known', ...tried },
    ]);
    expect(reached).toEqual([{ host: 'known', underlayMicros: null, overlay: null }]);
  });

  test('of a later version than its own', async () => {
    const { call, served } = await pairOfCalls();
    void serveCall(context(), 'caller', served);
    await call.write(encode({ call: 'teleport' }));
    const answer = await call.read();
    expect(answer && decode(answer)).toMatchObject({
      refused: { message: 'this agent does not support the call teleport: upgrade it' },
    });
  });
});
