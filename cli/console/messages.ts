/**
 * The messages between a tab and `shoal console`: JSON on one WebSocket, since a browser has only six
 * connections for all tabs.
 */

import type { ExecRequest } from '../../protocol/base/contract/api.ts';
import type { Failure } from '../../protocol/base/contract/errors.ts';
import type { User } from '../../protocol/base/contract/rights.ts';
import type { ApiRouteWith } from '../../protocol/base/contract/routes.ts';
import type { StateStreamLine } from '../../protocol/base/contract/state.ts';

export const SOCKET_PATH = '/socket';
/** The path of the printed link, whose fragment is the token. */
export const OPEN_PATH = '/open';
/**
 * A tab offers this subprotocol and, as a second one, its token. A browser can set no other header of a
 * WebSocket.
 */
export const SUBPROTOCOL = 'shoal-console';
/** The close code for a wrong token. A page cannot read the status of a refused handshake. */
export const WRONG_TOKEN = 4401;

/** This sentence follows the reason when the answer to a change is lost. */
export const UNKNOWN_OUTCOME_TEXT = 'The change may or may not have been made: check before you try again.';

export type CallRoute = ApiRouteWith<{ inConsole: true; kind: 'json' }>;
/** Routes that answer in lines. Those that change something are operations, which end with a `result`. */
export type StreamRoute = ApiRouteWith<{ inConsole: true; kind: 'stream' | 'operation' }>;

export interface Input {
  params?: Record<string, string> | undefined;
  query?: object | undefined;
  body?: unknown;
  /** The user has asked for the values of a service's settings. The server hides them otherwise. */
  showsValues?: boolean | undefined;
}

/**
 * A request, which the tab numbers. The server answers with any number of `line`, then one `end` or `error`.
 */
export type Request =
  | { type: 'call'; route: CallRoute; input: Input }
  | { type: 'stream'; route: StreamRoute; input: Input }
  | { type: 'shell'; request: ExecRequest }
  | { type: 'power'; host: string; isOn: boolean };

/** A message about a request that runs. The bytes of a shell are base64, in both directions. */
export type RequestControl =
  { type: 'write'; bytes: string } | { type: 'resize'; columns: number; rows: number } | { type: 'close' };

export type ToServer = { id: number } & (Request | RequestControl);

export type ToPage =
  | { type: 'link'; link: Link }
  | { type: 'state'; line: StateStreamLine }
  | { type: 'line'; id: number; value: unknown }
  | { type: 'end'; id: number; value?: unknown }
  | { type: 'error'; id: number; error: Failure };

/** The connection from a tab through the console to an agent. */
export interface Link {
  /** `connecting`: only before the first answer; `refused`: the tab has no valid token */
  status: 'connecting' | 'up' | 'down' | 'refused';
  /** the host that answers, or that answered last */
  host: string | null;
  /** Unix time of the last answer; null unless the link is down */
  downSinceMs: number | null;
  /** one line, if the link is down or refused */
  reason: string | null;
  isReadOnly: boolean;
  /** only if the console uses a user's key */
  user?: User | undefined;
  /** hosts that can be switched off, and whether each is on; null except under `npm start` */
  plugs: Record<string, boolean> | null;
}
