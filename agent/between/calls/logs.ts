/** The call `logs`: the log of a container on another host. */
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import { flag, integer, object, oneOf, optional, text } from '../../../protocol/base/wire/shape.ts';
import { errorText } from '../../base/system/error-text.ts';
import type { Engine, EngineLogLine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';

const logsRequest = object({
  container: text(300),
  follow: flag,
  tail: optional(integer(0, 1_000_000)),
  sinceMs: optional(integer()),
});
export type LogsRequest = ReturnType<typeof logsRequest>;

/** One line of the log, or the reason why there are no more. */
const logLine = object({
  stream: optional(oneOf('stdout', 'stderr')),
  line: optional(text(1_000_000)),
  isPartial: optional(flag),
  at: optional(text(40)),
  failed: optional(text(2_000)),
  refused: optional(object({ message: text(2_000) })),
});

/** The host answers, but the log of this container cannot be read. */
export class LogReadFailed extends Error {}

export async function serveLogs(engine: Engine, request: unknown, stream: CallStream): Promise<void> {
  const query = logsRequest(request, 'request');
  await sendLogLines(() => engine.logs(query.container, { ...query, signal: stream.closed }), stream);
}

export async function sendLogLines(
  open: () => AsyncIterable<EngineLogLine>,
  stream: CallStream,
): Promise<void> {
  try {
    for await (const line of open()) await stream.write(encode(line));
  } catch (error) {
    if (stream.closed.aborted) return;
    await stream.write(encode({ failed: errorText(error) }));
  }
  await stream.end();
}

/** Throws one line when the stream breaks. */
export async function* remoteLogs(stream: CallStream, request: LogsRequest): AsyncIterable<EngineLogLine> {
  await stream.write(encode({ call: 'logs', ...request }));
  yield* receiveLogLines(stream);
}

export async function* receiveLogLines(stream: CallStream): AsyncIterable<EngineLogLine> {
  for (;;) {
    const bytes = await stream.read();
    if (!bytes) return;
    const { stream: name, line, isPartial, at = '', failed, refused } = logLine(decode(bytes), 'line');
    if (refused) throw new LogReadFailed(refused.message);
    if (failed !== undefined) throw new LogReadFailed(failed);
    if (name && line !== undefined) yield { stream: name, line, at, ...(isPartial && { isPartial }) };
  }
}
