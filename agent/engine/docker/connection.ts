import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { oneLine } from '../../error-text.ts';
import { LONGEST_TIMER_MS } from '../pace.ts';
import { type Endpoint, type EngineRequest, openClient, Refused } from './client.ts';

/** Address of the engine; `url` is what the operator wrote. */
export interface DockerTarget extends Endpoint {
  url: string;
}

/** A call that the engine refused, broke off or did not answer. `message` is one line for people. */
export class CallFailed extends Error {
  /** HTTP status, or 0 if there was no answer */
  readonly status: number;

  constructor(message: string, status = 0) {
    super(message);
    this.status = status;
  }
}

export interface Connection {
  /**
   * Returns one parsed answer, or throws CallFailed after `ms`. `what` completes the message "the engine did not ... in 10 s".
   */
  call<T = unknown>(what: string, ms: number, wish: EngineRequest): Promise<T>;
  /** Like `call`, for long answers: the deadline is only for their beginning, and `signal` ends them. */
  open(what: string, ms: number, signal: AbortSignal, wish: EngineRequest): Promise<IncomingMessage>;
  /** The connection itself, for the input and output of a command. The deadline is only for its beginning. */
  hijack(what: string, ms: number, wish: EngineRequest): Promise<Duplex>;
  /** Ends all calls and streams. */
  close(): void;
}

export function connectDocker(target: DockerTarget): Connection {
  const client = openClient(target);
  let closed = false;

  async function limited<T>(
    what: string,
    ms: number,
    abort: AbortController,
    run: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    if (closed) throw new CallFailed('the connection to the engine was closed');
    const { promise: late, reject } = Promise.withResolvers<never>();
    const timer = setTimeout(
      () => {
        // After a pause of this process the answer may wait unread in the socket, so read once more before giving up.
        setImmediate(() => setImmediate(() => reject(timeOut(what, ms))));
      },
      Math.min(ms, LONGEST_TIMER_MS),
    );
    try {
      return await Promise.race([run(abort.signal), late]);
    } catch (err) {
      abort.abort();
      throw toCallFailed(err, target);
    } finally {
      clearTimeout(timer);
    }
  }

  return {
    // The engine's answers are trusted to have the form that its API describes.
    call: <T>(what: string, ms: number, wish: EngineRequest) =>
      limited(what, ms, new AbortController(), async (signal) => (await client.ask(wish, signal)) as T),
    open(what, ms, signal, wish) {
      const abort = new AbortController();
      if (signal.aborted) abort.abort();
      signal.addEventListener('abort', () => abort.abort(), { once: true });
      return limited(what, ms, abort, (own) => client.stream(wish, own));
    },
    hijack: (what, ms, wish) =>
      limited(what, ms, new AbortController(), (signal) => client.hijack(wish, signal)),
    close() {
      closed = true;
      client.close();
    },
  };
}

const timeOut = (what: string, ms: number): CallFailed =>
  new CallFailed(`the engine did not ${what} in ${Math.round(ms / 100) / 10} s`);

export function toCallFailed(err: unknown, target: DockerTarget): CallFailed {
  if (err instanceof CallFailed) return err;
  if (err instanceof Refused) return new CallFailed(oneLine(err.message), err.status);
  return new CallFailed(reasonOf(err, target));
}

function reasonOf(err: unknown, target: DockerTarget): string {
  const code = text(err, 'code');
  if (code === 'ENOENT')
    return `no container engine at ${target.url}: there is no such socket (is Docker running?)`;
  if (code === 'ECONNREFUSED')
    return `no container engine at ${target.url}: connection refused (is Docker running?)`;
  if (code === 'EACCES' || code === 'EPERM') {
    return `not allowed to use the container engine at ${target.url}: run the agent as root or in the socket's group`;
  }
  return oneLine(text(err, 'message') ?? String(err));
}

export function field(of: unknown, key: string): unknown {
  return typeof of === 'object' && of !== null ? Reflect.get(of, key) : undefined;
}

export function text(of: unknown, key: string): string | undefined {
  const value = field(of, key);
  return typeof value === 'string' ? value : undefined;
}

export const isStatus = (err: unknown, status: number): boolean =>
  err instanceof CallFailed && err.status === status;
