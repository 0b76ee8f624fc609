/** The WebSocket of this tab. It connects again by itself, but never sends a request twice. */
import { batch, computed, signal } from '@preact/signals';
import type { AnswerFreshness } from '../../../../protocol/base/contract/api.ts';
import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import type { MeshState, StateStreamLine } from '../../../../protocol/base/contract/state.ts';
import { applyStateChange } from '../../../../protocol/base/formats/state.ts';
import {
  type Link,
  type Request,
  type RequestControl,
  SOCKET_PATH,
  SUBPROTOCOL,
  type ToPage,
  type ToServer,
  UNKNOWN_OUTCOME_TEXT,
  WRONG_TOKEN,
} from '../../messages.ts';
import { settleToken, storedToken } from './token.ts';

const RETRY_MS = 1_000;
/** The console reports a silent host sooner, so after this time the console itself is silent. */
const SILENT_MS = 6_000;
/** A browser needs this time to give up one address of a name and try the next. */
const CONNECT_MS = 30_000;
const IS_PUBLISHED = location.protocol === 'https:';
const ENDED = IS_PUBLISHED
  ? 'The host is not responding, and the page keeps retrying: reload it if your sign-in has expired'
  : '`shoal console` is not responding: start it again, and open the link that it prints';
const REFUSED = 'This tab has no valid token: open the link that `shoal console` has printed';

/** The state of the mesh; null before the first snapshot. The last state stays while the link is down. */
export const mesh = signal<MeshState | null>(null);
export const freshness = signal<AnswerFreshness | null>(null);
/** Unix time of the last line from an agent. */
export const heardAtMs = signal<number | null>(null);

const told = signal<Link>({
  status: 'connecting',
  host: null,
  downSinceMs: null,
  reason: null,
  isReadOnly: true,
  plugs: null,
});
const isSilent = signal(false);

const downLink = (status: Link['status'], reason: string): Link => ({
  ...told.peek(),
  status,
  reason,
  downSinceMs: heardAtMs.peek() ?? told.peek().downSinceMs ?? Date.now(),
});

export const link = computed(() =>
  told.value.status === 'up' && isSilent.value ? downLink('down', ENDED) : told.value,
);

export interface Receiver {
  line?(value: unknown): void;
  end(value: unknown): void;
  fail(error: Error & Failure): void;
}

const running = new Map<number, Receiver & { isChange: boolean }>();
/** Messages that screens send before the link is up wait here. */
const early: ToServer[] = [];
let socket: WebSocket;
let lastId = 0;
let silence: number | undefined;

const errorOf = ({ message, ...details }: Failure): Error & Failure =>
  Object.assign(new Error(message), details);

function send(message: ToServer): void {
  const { status, reason } = link.peek();
  const needsAgent = ['call', 'stream', 'shell'].includes(message.type);
  if (status === 'connecting') early.push(message);
  else if (socket.readyState === WebSocket.OPEN && (status === 'up' || !needsAgent))
    socket.send(JSON.stringify(message));
  else {
    const error: Failure = { code: 'UNREACHABLE', message: `Nothing was sent: ${reason ?? ENDED}` };
    queueMicrotask(() => receive({ type: 'error', id: message.id, error }));
  }
}

/**
 * Sends a request, and returns a function that sends its control messages. After `close` the receiver gets
 * nothing more.
 */
export function sendRequest(
  request: Request,
  receiver: Receiver,
  isChange: boolean,
): (next: RequestControl) => void {
  const id = ++lastId;
  running.set(id, { ...receiver, isChange });
  send({ id, ...request });
  return (next) => {
    if (running.has(id)) send({ id, ...next });
    if (next.type === 'close') running.delete(id);
  };
}

function expectWithin(ms: number): void {
  clearTimeout(silence);
  silence = setTimeout(() => {
    isSilent.value = true;
    // A dead host never closes the socket, so reconnect: the new connection may reach another host.
    if (IS_PUBLISHED) reconnect();
  }, ms);
}

function takeState({ snapshot, change, freshness: fresh }: StateStreamLine): void {
  expectWithin(SILENT_MS);
  batch(() => {
    if (snapshot) mesh.value = snapshot;
    else if (change && mesh.value) mesh.value = applyStateChange(mesh.value, change);
    freshness.value = fresh;
    heardAtMs.value = Date.now();
    isSilent.value = false;
  });
}

function takeLink(next: Link): void {
  settleToken(true);
  // Ignore `connecting` after the link was lost, so that the tab keeps showing it as down.
  if (next.status === 'connecting' && told.peek().status !== 'connecting') return;
  // A tab that opens while no host answers gets the last state, which is older than its arrival.
  if (next.downSinceMs !== null && heardAtMs.peek() !== null) heardAtMs.value = next.downSinceMs;
  told.value = next;
  if (next.status !== 'connecting') for (const message of early.splice(0)) send(message);
}

function receive(message: ToPage): void {
  if (message.type === 'link') return takeLink(message.link);
  if (message.type === 'state') return takeState(message.line);
  const receiver = running.get(message.id);
  if (message.type === 'line') return receiver?.line?.(message.value);
  running.delete(message.id);
  if (message.type === 'end') receiver?.end(message.value);
  else receiver?.fail(errorOf(message.error));
}

function reconnect(code?: number): void {
  const reason = code === WRONG_TOKEN ? REFUSED : ENDED;
  if (code === WRONG_TOKEN) settleToken(false);
  const lost = [...running];
  clearTimeout(silence);
  socket.onclose = null;
  socket.close();
  early.length = 0;
  told.value = downLink(code === WRONG_TOKEN ? 'refused' : 'down', reason);
  for (const [id, { isChange }] of lost) {
    const message = isChange ? `${reason}. ${UNKNOWN_OUTCOME_TEXT}` : reason;
    receive({ type: 'error', id, error: { code: 'UNREACHABLE', message } });
  }
  setTimeout(connect, RETRY_MS);
}

function connect(): void {
  socket = new WebSocket(location.origin.replace('http', 'ws') + SOCKET_PATH, [SUBPROTOCOL, storedToken()]);
  socket.onmessage = ({ data }) => receive(JSON.parse(data));
  socket.onclose = ({ code }) => reconnect(code);
  if (IS_PUBLISHED) expectWithin(CONNECT_MS);
}

connect();
