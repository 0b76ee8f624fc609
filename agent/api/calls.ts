/** Registers the calls: requests from one host to another, outside of gossip. A call has its file with its feature, or in calls/. */

import type { Failure } from '../../protocol/contract/errors.ts';
import type { HostId } from '../../protocol/identity.ts';
import type { EndedContainer } from '../../protocol/queries/ended.ts';
import { decode } from '../../protocol/wire/codec.ts';
import { object, text } from '../../protocol/wire/shape.ts';
import { serveActivity } from '../calls/activity.ts';
import { type CheckupContext, serveCheckup } from '../calls/checkup.ts';
import { serveCopy } from '../calls/copy.ts';
import { serveDockerLine } from '../calls/docker.ts';
import { serveEnded } from '../calls/ended.ts';
import { serveEvents } from '../calls/events.ts';
import { serveExec } from '../calls/exec.ts';
import { serveLogs } from '../calls/logs.ts';
import { refuse } from '../calls/opening.ts';
import { serveRestart } from '../calls/restart.ts';
import { serveUsage } from '../calls/usage.ts';
import { serveRemoveVolume, serveVolumes } from '../calls/volumes.ts';
import { serveWriters } from '../calls/writers.ts';
import { serveComposeProject } from '../compose/call.ts';
import { presenceOf } from '../compose/containers.ts';
import { prepareImage } from '../compose/images.ts';
import { replaceCompose } from '../compose/replace.ts';
import { serveEntry, serveProxy } from '../domains/calls.ts';
import type { Domains } from '../domains/open.ts';
import type { Engine, ExecSession } from '../engine/engine.ts';
import { serveImage } from '../images/call-image.ts';
import { serveImages } from '../images/call-images.ts';
import { servePlatforms } from '../images/call-platforms.ts';
import type { Images } from '../images/open.ts';
import type { EventRing } from '../loop/events.ts';
import type { Member } from '../member.ts';
import type { CallStream } from '../mesh/mesh.ts';
import { serveOperation } from '../operations/call.ts';
import type { Log } from '../system/log.ts';
import type { Arrivals } from '../volume-data/arrivals.ts';
import { serveVolumeData } from '../volume-data/call-data.ts';
import { serveMoveVolume } from '../volume-data/call-move.ts';
import type { MoveRequest } from '../volume-data/move.ts';

/** The context that call handlers work with. */
export interface CallContext extends CheckupContext {
  engine: Engine & Arrivals;
  images: Pick<Images, 'list' | 'prune'>;
  events: EventRing;
  domains(): Domains;
  /** undefined while the agent starts */
  member(): Member | undefined;
  /** ended containers of a service that this host still has */
  endedOf(service: string): EndedContainer[];
  /** true if that host has the operator role */
  isOperator(host: HostId): boolean;
  /** replaces the container of a task on this host; null: the restart has begun */
  restart(slot: string): Promise<Failure | null>;
  /** deletes a volume of this host; null: the volume is gone */
  removeVolume(volume: string): Promise<Failure | null>;
  /** moves a volume of this host to another host */
  moveVolume(request: MoveRequest): Promise<ExecSession>;
  log: Log;
}

type Serve = (context: CallContext, from: HostId, request: unknown, stream: CallStream) => Promise<void>;

function started({ member }: CallContext): Member {
  const found = member();
  if (!found) throw new Error('its agent is still starting: try again in a few seconds');
  return found;
}

const CALLS: Record<string, Serve> = {
  logs: ({ engine }, _from, request, stream) => serveLogs(engine, request, stream),
  exec: (context, from, request, stream) =>
    serveExec(context.engine, context.isOperator(from), request, stream),
  copy: (context, from, request, stream) =>
    serveCopy(context.engine, context.isOperator(from), request, stream),
  docker: (context, from, _request, stream) =>
    serveDockerLine(context.engine, context.isOperator(from), stream),
  checkup: (context, from, _request, stream) => serveCheckup(context, context.isOperator(from), stream),
  restart: (context, from, request, stream) =>
    serveRestart(context.restart, context.isOperator(from), request, stream),
  proxy: ({ domains }, _from, _request, stream) => serveProxy(domains().status(), stream),
  entry: (context, from, _request, stream) =>
    serveEntry(context.domains().check, context.isOperator(from), stream),
  usage: ({ engine }, _from, _request, stream) => serveUsage(engine, stream),
  volumes: (context, from, request, stream) =>
    serveVolumes(context.engine, context.isOperator(from), request, stream),
  writers: (context, from, request, stream) =>
    serveWriters(context.engine, context.isOperator(from), request, stream),
  removeVolume: (context, from, request, stream) =>
    serveRemoveVolume(context.removeVolume, context.isOperator(from), request, stream),
  volumeData: (context, from, request, stream) =>
    serveVolumeData(context.engine, context.isOperator(from), request, stream),
  moveVolume: (context, from, request, stream) =>
    serveMoveVolume(context.moveVolume, context.isOperator(from), request, stream),
  image: ({ engine }, _from, request, stream) => serveImage(engine, request, stream),
  images: (context, from, request, stream) =>
    serveImages(context.images, context.isOperator(from), request, stream),
  platforms: (context, _from, request, stream) => servePlatforms(started(context).images, request, stream),
  composeProject: (context, from, request, stream) =>
    serveComposeProject(
      (stack) => presenceOf(started(context).compose.docker, stack),
      context.isOperator(from),
      request,
      stream,
    ),
  replaceCompose: (context, from, _request, stream) =>
    serveOperation((body) => replaceCompose(started(context), body), context.isOperator(from), stream),
  prepareImage: (context, from, _request, stream) =>
    serveOperation((body) => prepareImage(started(context), body), context.isOperator(from), stream),
  activity: (context, _from, _request, stream) => serveActivity(started(context), stream),
  ended: ({ endedOf }, _from, request, stream) => serveEnded(endedOf, request, stream),
  events: ({ events }, _from, request, stream) => serveEvents(events, request, stream),
};

const named = object({ call: text(40) });

/** A peer must send its request within this time after it opened a stream. */
const FIRST_MS = 10_000;

/** Answers one request stream of a peer. Never throws. */
export async function serveCall(context: CallContext, from: HostId, stream: CallStream): Promise<void> {
  const late = setTimeout(() => stream.abort('no request came'), FIRST_MS);
  try {
    const first = await stream.read();
    clearTimeout(late);
    if (!first) return;
    const request = decode(first);
    const { call } = named(request, 'request');
    const serve = Object.hasOwn(CALLS, call) ? CALLS[call] : undefined;
    if (serve) await serve(context, from, request, stream);
    else await refuse(stream, 'BAD_REQUEST', `this agent does not know the call ${call}: update it`);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    context.log('debug', 'a call of another host failed', { from, reason: why });
    stream.abort(why);
  } finally {
    clearTimeout(late);
  }
}
