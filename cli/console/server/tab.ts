/** Serves the WebSocket of one tab that has shown its token. */

import { PassThrough } from 'node:stream';
import type { WebSocket } from 'ws';
import { z } from 'zod';
import type { ExecRequest } from '../../../protocol/base/contract/api.ts';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import { API_ROUTES, type ApiRouteKind } from '../../../protocol/base/contract/routes.ts';
import { EXEC_FRAME, execFrame, resizeFrame } from '../../../protocol/base/formats/exec-frames.ts';
import { CommandError, messageOf } from '../../base/failure.ts';
import type { Request, ToPage, ToServer } from '../messages.ts';
import { relay } from './relay.ts';
import type { Settings, Uplink } from './uplink.ts';

/** Streams wait while more than this is unsent, so that a flood of logs does not delay the state. */
const BUSY_BYTES = 128 * 1024;
/** A tab that has stopped reading is dropped. It gets a new snapshot when it connects again. */
const STUCK_BYTES = 32 * 1024 * 1024;

const id = z.int();
const size = z.int().min(0).max(65_535);
const input = z.object({
  // As a part of a path, `..` would lead to another route.
  params: z.record(z.string(), z.string().regex(/^(?!\.\.?$)/, 'is not a valid name')).optional(),
  query: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).optional(),
  body: z.unknown().optional(),
  showsValues: z.boolean().optional(),
});
const passedOn = (...kinds: ApiRouteKind[]) =>
  z.enum(
    Object.entries(API_ROUTES).flatMap(([route, row]) =>
      'inConsole' in row && kinds.includes(row.kind) ? route : [],
    ),
    'is not one that the console forwards',
  );
const MESSAGE = z.discriminatedUnion('type', [
  z.object({ id, type: z.literal('call'), route: passedOn('json'), input }),
  z.object({ id, type: z.literal('stream'), route: passedOn('stream', 'operation'), input }),
  z.object({ id, type: z.literal('shell'), request: z.custom<ExecRequest>() }),
  z.object({ id, type: z.literal('power'), host: z.string(), isOn: z.boolean() }),
  z.object({ id, type: z.literal('write'), bytes: z.base64() }),
  z.object({ id, type: z.literal('resize'), columns: size, rows: size }),
  z.object({ id, type: z.literal('close') }),
]);

/** Returns the message, or the error that answers it. */
function parsed(text: string): ToServer | Extract<ToPage, { type: 'error' }> {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    json = null;
  }
  const { data, error } = MESSAGE.safeParse(json);
  if (data) return data as ToServer;
  const message = error.issues.map(({ path, message }) => `${path.join('.') || 'message'}: ${message}`)[0]!;
  return { type: 'error', id: Number(Object(json).id) || 0, error: { code: 'BAD_REQUEST', message } };
}

const failureOf = (error: unknown): Failure => ({
  code: error instanceof CommandError ? error.code : 'INTERNAL',
  ...(error instanceof CommandError && error.kind && { kind: error.kind }),
  ...(error instanceof CommandError && error.findings && { findings: error.findings }),
  message: messageOf(error),
});

export function serveTab(socket: WebSocket, uplink: Uplink, settings: Settings): void {
  const running = new Map<number, { over: AbortController; input: PassThrough }>();

  const send = (message: ToPage): Promise<void> | undefined => {
    if (socket.bufferedAmount > STUCK_BYTES) socket.terminate();
    const text = JSON.stringify(message);
    if (socket.bufferedAmount < BUSY_BYTES) return void socket.send(text);
    return new Promise((resolve) => socket.send(text, () => resolve()));
  };

  const start = async (id: number, request: Request): Promise<void> => {
    const [over, input] = [new AbortController(), new PassThrough()];
    running.set(id, { over, input });
    const line = (value: unknown) => send({ type: 'line', id, value });
    try {
      const value = await relay(request, { line, input, closed: over.signal }, uplink, settings);
      void send({ type: 'end', id, value });
    } catch (error) {
      void send({ type: 'error', id, error: failureOf(error) });
    }
    running.delete(id);
    over.abort();
  };

  socket.on('message', (data) => {
    const message = parsed(String(data));
    const known = running.get(message.id);
    if (message.type === 'error') void send(message);
    else if (message.type === 'close') known?.over.abort();
    else if (message.type === 'resize') known?.input.write(resizeFrame(message.columns, message.rows));
    else if (message.type === 'write')
      known?.input.write(execFrame(EXEC_FRAME.input, Buffer.from(message.bytes, 'base64')));
    else if (!known) void start(message.id, message);
  });
  const leave = uplink.join(send);
  socket.on('close', () => {
    for (const { over } of running.values()) over.abort();
    leave();
  });
}
