/** The call `ended`: which ended containers of a service another host still has. */

import { flag, integer, list, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { type EndedContainer, endedContainers } from '../../../protocol/views/queries/ended.ts';
import { until } from '../../base/waiting.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { Loop } from '../../loop/loop.ts';
import { beginCall, type CalledHost, receiveMessage, replyToCall } from './opening.ts';

const request = object({ service: text(200) });
/** Most containers in one answer, as a message has a size limit. */
const MAX_CONTAINERS = 2_000;
const answer = object({
  containers: list(
    object({
      slot: text(200),
      container: text(300),
      containerId: text(100),
      endedMs: integer(),
      generation: text(80),
      isStopping: optional(flag),
    }),
    MAX_CONTAINERS,
  ),
});

const LOOK_MS = 50;

/**
 * An agent that has just started waits for its engine's list: that always comes, or the engine counts as
 * down.
 */
export async function ownEndedContainers(
  read: Loop['read'],
  service: string,
  signal: AbortSignal,
): Promise<EndedContainer[]> {
  const isListed = () => read(({ local }) => local.hasInventory || local.engineDown !== '');
  await until(isListed, { everyMs: LOOK_MS, signal });
  return read((state) => endedContainers(state, service));
}

export async function serveEndedContainers(
  endedOf: (service: string, signal: AbortSignal) => Promise<EndedContainer[]>,
  options: unknown,
  stream: CallStream,
): Promise<void> {
  const { service } = request(options, 'request');
  const containers = await endedOf(service, stream.closed);
  await replyToCall(stream, { containers: containers.slice(0, MAX_CONTAINERS) });
}

/** Throws CallRefused when the other agent refuses the call, or one line when the stream breaks. */
export async function fetchEndedContainers(
  stream: CallStream,
  service: string,
  peer: CalledHost,
): Promise<EndedContainer[]> {
  await beginCall(stream, 'ended', { service }, peer);
  return answer(await receiveMessage(stream).finally(() => stream.end()), 'containers').containers;
}
