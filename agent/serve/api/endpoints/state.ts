/** Streams the state of the mesh as lines of JSON. */

import type { ServerResponse } from 'node:http';
import type { Core } from '../../../loop/core.ts';
import { type ApiRequest, type FreshnessContext, memberOf, withFreshness } from '../../requests/handler.ts';
import type { AgentHost } from '../../requests/host.ts';
import { openJsonLines } from '../../requests/lines.ts';
import { withoutOtherStacks } from '../../requests/other-stacks.ts';
import { createStateFeed, type StateFeed } from '../state-feed.ts';

/** A host that leaves its mesh and joins one again is a new member, and gets a new feed. */
const feeds = new WeakMap<Core, StateFeed>();

const feedOf = (host: AgentHost<FreshnessContext>, member: Core): StateFeed =>
  createStateFeed({
    read: member.loop.read,
    freshness: () => (host.member === member ? withFreshness({ host }, { data: null }).freshness : null),
  });

export async function streamState(
  request: ApiRequest<FreshnessContext>,
  response: ServerResponse,
): Promise<void> {
  const member = memberOf(request);
  const feed = feeds.getOrInsertComputed(member, () => feedOf(request.host, member));
  const lines = openJsonLines(response);
  await feed.follow({
    gone: lines.gone,
    write: (line) => lines.write(withoutOtherStacks('GET /state', request, line) as object),
  });
  lines.end();
}
