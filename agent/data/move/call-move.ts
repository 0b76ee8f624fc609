/**
 * The call `moveLive`, which asks the host with a volume to move it. Each piece of its output is one report
 * as JSON.
 */
import { z } from 'zod';
import { integer, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { OutcomeUnknown } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { PeerSessionError, remoteExecSession, serveExecSession } from '../../between/calls/exec.ts';
import type { CalledHost } from '../../between/calls/opening.ts';
import { OUTPUT_ONLY_SESSION } from '../../drivers/engine/copy.ts';
import type { ExecOutput, ExecSession } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { volumeNameShape } from '../volumes/call-volumes.ts';
import type { MoveRequest, MoveSession } from './move.ts';
import type { MoveEvent } from './way.ts';

const wanted = object({
  volume: volumeNameShape,
  to: optional(text(300)),
  bytesPerSecond: optional(integer(1)),
});

const count = z.number().exactOptional();
const knownNews = z.union([
  z.object({ message: z.string() }),
  z.object({ note: z.string() }),
  z.object({ progress: z.array(z.string()) }),
  z.object({
    copied: z.object({
      bytes: z.number(),
      stage: z.enum(['first', 'changes', 'stopped']),
      to: z.string().exactOptional(),
      isKept: z.boolean().exactOptional(),
      doneBytes: count,
      totalBytes: count,
      bytesPerSecond: count,
    }),
  }),
]);

type Format = (news: MoveEvent) => string;
const AS_JSON: Format = (news) => JSON.stringify(news);
export const formatAsByteCount: Format = (news) => ('copied' in news ? `${news.copied.bytes}\n` : '');

export function asExecSession({ news, close }: MoveSession, format: Format): ExecSession {
  async function* output(): AsyncIterable<ExecOutput> {
    for await (const one of news) {
      const bytes = Buffer.from(format(one));
      if (bytes.length > 0) yield { stream: 'stdout', bytes };
    }
  }
  return { ...OUTPUT_ONLY_SESSION, output: output(), close };
}

export function serveVolumeMove(
  move: (request: MoveRequest) => Promise<MoveSession>,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const options = wanted(request, 'request');
  return serveExecSession(async () => asExecSession(await move(options), AS_JSON), stream);
}

/** Throws CallRefused when the other host cannot move the volume. */
export async function remoteVolumeMove(
  stream: CallStream,
  peer: CalledHost,
  request: MoveRequest & { caller: string | null },
): Promise<MoveSession> {
  const session = await remoteExecSession(stream, 'moveLive', request, peer);
  async function* news(): AsyncIterable<MoveEvent> {
    try {
      for await (const { bytes } of session.output) {
        const one = knownNews.safeParse(JSON.parse(Buffer.from(bytes).toString())).data;
        if (one) yield one;
      }
      await session.exitCode();
    } catch (error) {
      throw error instanceof PeerSessionError ? error : new OutcomeUnknown('UNREACHABLE', firstLineOf(error));
    }
  }
  return { news: news(), close: () => session.close() };
}
