/**
 * The calls that ask the host with a volume to move it. Each piece of the output of `moveLive` is one piece of news as
 * JSON. Older hosts know only `moveVolume`, whose output counts the bytes.
 */
import { z } from 'zod';
import type { HostId } from '../../../protocol/identity.ts';
import { integer, object, optional, text } from '../../../protocol/wire/shape.ts';
import { Unsure } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { remoteSession, SessionFailed, serveSession } from '../../between/calls/exec.ts';
import { CallRefused, isUnknownCall, type Peer } from '../../between/calls/opening.ts';
import { type Reaching, reach } from '../../between/calls/reach.ts';
import { OUTPUT_ALONE } from '../../drivers/engine/copy.ts';
import type { ExecOutput, ExecSession } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { volumeName } from '../volumes/call-volumes.ts';
import type { MoveRequest, MoveSession } from './move.ts';
import type { MoveNews } from './way.ts';

const wanted = object({ volume: volumeName, to: optional(text(300)), bytesPerSecond: optional(integer(1)) });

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
      ...{ doneBytes: count, totalBytes: count, bytesPerSecond: count },
    }),
  }),
]);

type Format = (news: MoveNews) => string;
export const AS_JSON: Format = (news) => JSON.stringify(news);
export const AS_COUNTS: Format = (news) => ('copied' in news ? `${news.copied.bytes}\n` : '');

export function asExecSession({ news, close }: MoveSession, format: Format): ExecSession {
  async function* output(): AsyncIterable<ExecOutput> {
    for await (const one of news) {
      const bytes = Buffer.from(format(one));
      if (bytes.length > 0) yield { stream: 'stdout', bytes };
    }
  }
  return { ...OUTPUT_ALONE, output: output(), close };
}

export function serveMove(
  move: (request: MoveRequest) => Promise<MoveSession>,
  format: Format,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const options = wanted(request, 'request');
  return serveSession(async () => asExecSession(await move(options), format), stream);
}

/** Throws CallRefused when the other host cannot move the volume. */
export async function remoteMove(
  member: Reaching,
  { host, stream, peer }: { host: HostId; stream: CallStream; peer: Peer },
  request: MoveRequest & { caller: string | null },
): Promise<MoveSession> {
  try {
    const session = await remoteSession(stream, 'moveLive', request, peer);
    return newsOf(session, (line) => knownNews.safeParse(JSON.parse(line)).data, []);
  } catch (error) {
    if (!isUnknownCall(error)) throw error;
  }
  if (request.bytesPerSecond !== undefined)
    throw new CallRefused(
      'BAD_REQUEST',
      'its agent is too old for a bandwidth limit: upgrade it, or give none',
    );
  const again = await reach(member, host, new AbortController().signal);
  const note = `the tasks are down for the whole copy, and room is not checked: the agent of ${peer.name} is older`;
  return newsOf(
    await remoteSession(again, 'moveVolume', request, peer),
    (line) => ({ copied: { stage: 'stopped', bytes: Number(line) } }),
    [{ note }],
  );
}

function newsOf(
  session: ExecSession,
  parse: (line: string) => MoveNews | undefined,
  first: MoveNews[],
): MoveSession {
  async function* news(): AsyncIterable<MoveNews> {
    yield* first;
    try {
      for await (const { bytes } of session.output) {
        const one = parse(Buffer.from(bytes).toString());
        if (one) yield one;
      }
      await session.exitCode();
    } catch (error) {
      throw error instanceof SessionFailed ? error : new Unsure('UNREACHABLE', firstLineOf(error));
    }
  }
  return { news: news(), close: () => session.close() };
}
