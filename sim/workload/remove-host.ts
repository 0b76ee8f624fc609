/**
 * An operator removes a host for good: one without power through a host that sees it as down, or else a live one by force.
 * Another operator then deploys on the live one.
 */

import { liveHosts } from '../../protocol/membership/view.ts';
import { nextBelow } from '../../protocol/random.ts';
import { isRemoval } from '../../protocol/records/node.ts';
import { rowKey } from '../../protocol/records/row.ts';
import type { Host } from '../machine/host.ts';
import { command, hostNamed, type Mesh, stateOf } from '../mesh/mesh.ts';
import { countRare } from '../run/counters.ts';
import { type Action, pick } from '../run/event.ts';
import { deploy } from './deploy.ts';
import { mayLoseOne, mayShrink, members } from './members.ts';

const LATE_DEPLOY_MS = 1_000;

export const removeHost: Action = {
  draw: (mesh, random) => {
    const down = members(mesh).filter((host) => !host.hasPower);
    const up = members(mesh).filter((host) => host.agent);
    if (up.length < 2 || !mayLoseOne(mesh)) return [];
    const by = pick(random, up);
    const other = pick(random, down.length > 0 ? down : up.filter((host) => host !== by)).name;
    const args = { host: by.name, other };
    if (down.length > 0) return [{ afterMs: 0, what: 'remove-host', args }];
    const afterMs = nextBelow(random, LATE_DEPLOY_MS);
    const late = deploy
      .draw(mesh, random)
      .map((event) => ({ ...event, afterMs, args: { ...event.args, host: other } }));
    return [{ afterMs: 0, what: 'remove-host', args: { ...args, isLive: true } }, ...late];
  },
  act: (mesh, { host: name = '', other: which = '', isLive = false }) => {
    const [host, other] = [hostNamed(mesh, name), hostNamed(mesh, which)];
    if (!host?.agent || !other || other.hasPower !== isLive || other.isGone) return `${which}: not now`;
    if (!mayShrink(mesh) || missesRemoval(mesh, host)) return `${which}: not now`;
    const force = isLive || !liveHosts(stateOf(host)).includes(other.id);
    command(mesh, host, { command: 'removeHost', host: which, force }, (result) => {
      if (!result.ok) return;
      // If the removed host comes back, it hears of this and leaves.
      countRare(mesh.world, isLive ? 'live host removed' : 'host removed');
    });
    return `${name}: ${which}`;
  },
};

/** A removal in ignorance of another may begin a dispute, which only an operator ends. Named scenarios play those. */
function missesRemoval(mesh: Mesh, by: Host): boolean {
  const { rows } = stateOf(by).table;
  return mesh.hosts
    .flatMap((host) => [...(host.agent ? stateOf(host).table.rows : host.disk.rows).values()])
    .some((row) => isRemoval(row) && (row.id === by.id || !rows.has(rowKey(row))));
}
