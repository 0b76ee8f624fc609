/** Lists the engines of all hosts, and connects a request to each. */
import type { HostState } from '../../../../protocol/base/contract/api.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { findHost } from '../../../../protocol/model/services/find.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { timeoutError } from '../../../base/waiting.ts';
import { hostsNotLeft } from '../../../between/calls/ask-hosts.ts';
import { dialRemoteDocker } from '../../../between/calls/docker.ts';
import { CallRefused } from '../../../between/calls/opening.ts';
import { calledHostOf, openCallTo, type PeerCallContext } from '../../../between/calls/reach.ts';
import { type DialEngine, EngineNotDocker } from '../../../drivers/engine/docker/dial.ts';
import type { CallStream } from '../../../drivers/mesh/mesh.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { memberOf } from '../../requests/handler.ts';
import { DockerError, type DockerRequest } from '../handler.ts';

export interface HostEngine {
  id: HostId;
  name: string;
  dial: DialEngine;
  /** absent for the request's own engine */
  isAway?(): boolean;
}

/** Hosts in these states are not asked. */
const AWAY: Partial<Record<HostState, string>> = {
  stalled: 'its agent is stalled',
  'agent-down': 'its agent is down',
  failed: 'it has failed',
  left: 'it has left the mesh',
};

/**
 * Timeout for connecting to a host's engine, and for the engine's answer to a request that goes to several
 * hosts.
 */
export const ENGINE_TIMEOUT_MS = 1_800;
export const ENGINE_LATE_TEXT = timeoutError(ENGINE_TIMEOUT_MS).message;
/**
 * One docker command makes several requests. A host that timed out is skipped for this long, so that only the
 * first request waits.
 */
const LEFT_OUT_MS = 2_000;
const lateHosts = new Set<HostId>();
/** A stream ends when its host is away at two checks in a row. A short stall must not end a shell. */
const WATCH_MS = 3_000;

export const isEngineLate = (id: HostId): boolean => lateHosts.has(id);

export function markEngineLate(id: HostId): void {
  lateHosts.add(id);
  setTimeout(() => lateHosts.delete(id), LEFT_OUT_MS).unref();
}

/** The engines whose containers this request sees. The request's own engine is the first. */
export function visibleEngines({
  host: { member, name },
  engine,
  onlyHost,
}: DockerRequest): [HostEngine, ...HostEngine[]] {
  if (!member || onlyHost !== null) return [{ id: '', name: onlyHost ?? name, dial: engine }];
  const self = member.identity.host;
  const others = hostsNotLeft(member).filter((id) => id !== self);
  return [{ id: self, name, dial: engine }, ...others.map((id) => remoteEngine(member, id))];
}

/** Restricts the request to the engine of the host with this name or id. */
export function restrictToHost(request: DockerRequest, wanted: string): DockerRequest {
  const member = memberOf(request);
  const id = orFail(member.loop.read((state) => findHost(state, wanted)));
  const { name, dial } = remoteEngine(member, id);
  return { ...request, onlyHost: name, engine: id === member.identity.host ? request.engine : dial };
}

const whyAway = ({ loop }: PeerCallContext, id: HostId): string | undefined =>
  AWAY[loop.read((state) => hostState(state, id))];

/**
 * Aborts the stream when its host is away. The connection to a stalled agent stays open, so a client would
 * wait for ever.
 */
function endWhenAway(member: PeerCallContext, id: HostId, stream: CallStream): void {
  let wasAway = false;
  const timer = setInterval(() => {
    const away = whyAway(member, id);
    if (stream.closed.aborted) clearInterval(timer);
    else if (away && wasAway) stream.abort(away);
    wasAway = away !== undefined;
  }, WATCH_MS).unref();
}

function remoteEngine(member: PeerCallContext, id: HostId): HostEngine {
  const peer = calledHostOf(member, id);
  const unreachable = (why: string): Error =>
    new DockerError(502, `host ${peer.name} cannot be queried: ${why}`);
  const dial: DialEngine = async (signal) => {
    const away = whyAway(member, id);
    if (away || isEngineLate(id)) throw unreachable(away ?? ENGINE_LATE_TEXT);
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), ENGINE_TIMEOUT_MS);
    try {
      const stream = await openCallTo(member, id, AbortSignal.any([signal, late.signal]));
      endWhenAway(member, id, stream);
      return await dialRemoteDocker(stream, peer);
    } catch (error) {
      if (error instanceof CallRefused && error.code === 'NOT_FOUND')
        throw new EngineNotDocker(`host ${peer.name} has no Docker`);
      if (!late.signal.aborted) throw unreachable(oneLineOf(error));
      markEngineLate(id);
      throw unreachable(ENGINE_LATE_TEXT);
    } finally {
      clearTimeout(timer);
    }
  };
  return { id, name: peer.name, dial, isAway: () => whyAway(member, id) !== undefined };
}
