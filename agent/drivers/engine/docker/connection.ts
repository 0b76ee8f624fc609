import type { IncomingMessage } from 'node:http';
import { addAbortSignal, type Duplex } from 'node:stream';
import { oneLine } from '../../../base/system/error-text.ts';
import { MAX_TIMER_MS } from '../../../base/waiting.ts';
import { type DockerAddress, type EngineCall, EngineRefused, openDockerClient } from './client.ts';

/** Address of the engine; `url` is what the operator wrote. */
export interface DockerTarget extends DockerAddress {
  url: string;
}

/** A call that the engine refused, broke off or did not answer. `message` is one line for people. */
export class DockerFailed extends Error {
  /** HTTP status, or 0 if there was no answer */
  readonly status: number;

  constructor(message: string, status = 0) {
    super(message);
    this.status = status;
  }
}

export interface DockerApi {
  /**
   * Returns one parsed answer, or throws CallFailed after `ms`. `what` completes the message "the engine did
   * not ... in 10 s".
   */
  call<T = unknown>(what: string, ms: number, request: EngineCall): Promise<T>;
  /** Like `call`, for streamed answers: the timeout covers only the headers, and `signal` ends the stream. */
  open(what: string, ms: number, signal: AbortSignal, request: EngineCall): Promise<IncomingMessage>;
  /**
   * Returns the raw connection, for the input and output of a command. The timeout covers only the upgrade.
   */
  hijack(what: string, ms: number, request: EngineCall): Promise<Duplex>;
  /** Ends all calls and streams. */
  close(): void;
}

export function connectDocker(target: DockerTarget): DockerApi {
  const client = openDockerClient(target);
  let closed = false;

  /** Runs a call of the client until it times out or `signal` aborts. */
  function limited<T>(
    what: string,
    ms: number,
    run: (over: AbortSignal) => Promise<T>,
    signal?: AbortSignal,
  ): Promise<T> {
    if (closed) return Promise.reject(new DockerFailed('the connection to the engine was closed'));
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const over = new AbortController();
    let isOver = false;
    const end = (): boolean => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', cancel);
      const isFirst = !isOver;
      isOver = true;
      return isFirst;
    };
    const fail = (err: unknown): void => {
      if (!end()) return;
      over.abort();
      reject(toDockerFailed(err, target));
    };
    const cancel = (): void => fail(new DockerFailed(`the call to ${what} was cancelled`));
    // If this process was stalled, the answer may be unread in the socket. Let the event loop read once more
    // before timing out.
    const giveUp = (): void => void setImmediate(() => setImmediate(() => fail(timeOut(what, ms))));
    const timer = setTimeout(giveUp, Math.min(ms, MAX_TIMER_MS));
    signal?.addEventListener('abort', cancel);
    if (signal?.aborted) cancel();
    run(over.signal).then((answer) => end() && resolve(answer), fail);
    return promise;
  }

  return {
    // The engine's answers are trusted to have the form that its API describes.
    call: <T>(what: string, ms: number, request: EngineCall) =>
      limited(what, ms, (over) => client.ask(request, over)) as Promise<T>,
    open: async (what, ms, signal, request) =>
      addAbortSignal(signal, await limited(what, ms, (over) => client.stream(request, over), signal)),
    hijack: (what, ms, request) => limited(what, ms, (over) => client.hijack(request, over)),
    close() {
      closed = true;
      client.close();
    },
  };
}

const timeOut = (what: string, ms: number): DockerFailed =>
  new DockerFailed(`the engine did not ${what} in ${Math.round(ms / 100) / 10} s`);

export function toDockerFailed(err: unknown, target: DockerTarget): DockerFailed {
  if (err instanceof DockerFailed) return err;
  if (err instanceof EngineRefused)
    return new DockerFailed(oneLine(err.message) || `the engine answered with ${err.status}`, err.status);
  return new DockerFailed(reasonOf(err, target) || `the call to the engine at ${target.url} failed`);
}

function reasonOf(err: unknown, target: DockerTarget): string {
  const code = stringField(err, 'code');
  if (code === 'ENOENT')
    return `no container engine at ${target.url}: there is no such socket (is Docker running?)`;
  if (code === 'ECONNREFUSED')
    return `no container engine at ${target.url}: connection refused (is Docker running?)`;
  if (code === 'EACCES' || code === 'EPERM') {
    return `not allowed to use the container engine at ${target.url}: run the agent as root or in the socket's group`;
  }
  return oneLine(stringField(err, 'message') ?? String(err));
}

export function getField(of: unknown, key: string): unknown {
  return typeof of === 'object' && of !== null ? Reflect.get(of, key) : undefined;
}

export function stringField(of: unknown, key: string): string | undefined {
  const value = getField(of, key);
  return typeof value === 'string' ? value : undefined;
}

export const isStatus = (err: unknown, status: number): boolean =>
  err instanceof DockerFailed && err.status === status;

/** For `catch`: null if the engine does not have the thing that a call names. Throws any other error. */
export function nullIf404(error: unknown): null {
  if (isStatus(error, 404)) return null;
  throw error;
}
