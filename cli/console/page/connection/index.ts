/**
 * Everything that screens may ask of the mesh. Errors have the agent's one line as `message`, and its `code`.
 */
import type { ApiEnvelope, ApiRoutes, ExecRequest } from '../../../../protocol/base/contract/api.ts';
import { API_ROUTES } from '../../../../protocol/base/contract/routes.ts';
import type { CallRoute, Input, Request, StreamRoute } from '../../messages.ts';
import { sendRequest } from './socket.ts';

export type { CallRoute, Link, StreamRoute } from '../../messages.ts';
export { freshness, heardAtMs, link, mesh } from './socket.ts';

export interface InputOf<R extends keyof ApiRoutes> extends Input {
  query?: ApiRoutes[R] extends { query: infer Query extends object } ? Query : never;
  body?: ApiRoutes[R] extends { body: infer Body } ? Body : never;
}

const isChange = (route: keyof ApiRoutes): boolean =>
  API_ROUTES[route].needs === 'admin' &&
  API_ROUTES[route].kind !== 'stream' &&
  !('isPlan' in API_ROUTES[route]);

const ask = <T>(request: Request, changes: boolean): Promise<T> =>
  new Promise(
    (resolve, fail) => void sendRequest(request, { end: (value) => resolve(value as T), fail }, changes),
  );

export const call = <R extends CallRoute>(
  route: R,
  input: InputOf<R> = {},
): Promise<ApiEnvelope<ApiRoutes[R]['out']>> => ask({ type: 'call', route, input }, isChange(route));

/**
 * Returns the function that closes the stream. A switch to another host ends the stream with an error, but an
 * operation keeps running.
 */
export function stream<R extends StreamRoute>(
  route: R,
  input: InputOf<R>,
  { line, end }: { line(value: ApiRoutes[R]['out']): void; end(error?: Error): void },
): () => void {
  const steer = sendRequest(
    { type: 'stream', route, input },
    { line, end: () => end(), fail: end },
    isChange(route),
  );
  return () => steer({ type: 'close' });
}

export interface Shell {
  write(data: string | Uint8Array): void;
  resize(columns: number, rows: number): void;
  close(): void;
}

/** A long paste goes in pieces, each far below the size limits of messages and frames. */
const PIECE_BYTES = 16 * 1024;

/** Runs a command in a task. `end` gets its exit code, or an error. */
export function shell(
  request: ExecRequest,
  { data, end }: { data(bytes: Uint8Array): void; end(outcome: number | Error): void },
): Shell {
  const line = (text: string): void => data(Uint8Array.from(atob(text), (char) => char.charCodeAt(0)));
  const steer = sendRequest({ type: 'shell', request }, { line, end, fail: end }, false);
  return {
    write(input) {
      const all = typeof input === 'string' ? new TextEncoder().encode(input) : input;
      for (let at = 0; at < all.length; at += PIECE_BYTES)
        steer({ type: 'write', bytes: btoa(String.fromCharCode(...all.subarray(at, at + PIECE_BYTES))) });
    },
    resize: (columns, rows) => steer({ type: 'resize', columns, rows }),
    close: () => steer({ type: 'close' }),
  };
}

/** `pullPlug` and `powerOn` work only for the hosts in `link.plugs`. */
export const pullPlug = (host: string): Promise<void> => ask({ type: 'power', host, isOn: false }, true);
export const powerOn = (host: string): Promise<void> => ask({ type: 'power', host, isOn: true }, true);
