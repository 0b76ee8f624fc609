/** An operator removes a host for good. */

import { randomBelow } from '../../protocol/base/random.ts';
import { isHostRemovalRow } from '../../protocol/rows/records/node.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import type { Host } from '../machine/host.ts';
import { command, hostNamed, type Mesh, stateOf } from '../mesh/mesh.ts';
import { countRare } from '../run/counters.ts';
import { type Action, type Args, pick } from '../run/event.ts';
import { deploy } from './deploy.ts';
import { mayLoseOne, mayShrink, members } from './members.ts';

const LATE_DEPLOY_MS = 1_000;

/** Removes a host without power, through another host that sees it as down. */
export const removeHost: Action = {
  draw: (mesh, random) => {
    const down = members(mesh).filter((host) => !host.hasPower);
    const up = members(mesh).filter((host) => host.agent);
    if (down.length === 0 || up.length < 2 || !mayLoseOne(mesh)) return [];
    const args = { host: pick(random, up).name, other: pick(random, down).name };
    return [{ afterMs: 0, what: 'remove-host', args }];
  },
  act: (mesh, args) => remove(mesh, args, false),
};

/** Removes a live host by force. Another operator then deploys on that host. */
export const revokeHost: Action = {
  draw: (mesh, random) => {
    const up = members(mesh).filter((host) => host.agent);
    if (up.length < 2 || !mayLoseOne(mesh)) return [];
    const by = pick(random, up);
    const other = pick(
      random,
      up.filter((host) => host !== by),
    ).name;
    const afterMs = randomBelow(random, LATE_DEPLOY_MS);
    const late = deploy
      .draw(mesh, random)
      .map((event) => ({ ...event, afterMs, args: { ...event.args, host: other } }));
    return [{ afterMs: 0, what: 'revoke-host', args: { host: by.name, other } }, ...late];
  },
  act: (mesh, args) => remove(mesh, args, true),
};

function remove(mesh: Mesh, { host: name = '', other: which = '' }: Args, isLive: boolean): string {
  const [host, other] = [hostNamed(mesh, name), hostNamed(mesh, which)];
  if (!host?.agent || !other || other.hasPower !== isLive || other.isGone) return `${which}: not now`;
  if (!mayShrink(mesh) || missesRemoval(mesh, host)) return `${which}: not now`;
  command(mesh, host, { command: 'removeHost', host: which, force: isLive }, (result) => {
    if (!result.ok) return;
    // If the removed host comes back, it hears of this and leaves.
    countRare(mesh.world, isLive ? 'live host removed' : 'host removed');
  });
  return `${name}: ${which}`;
}

/**
 * A removal in ignorance of another may begin a dispute, which only an operator ends. Named scenarios play
 * those.
 */
function missesRemoval(mesh: Mesh, by: Host): boolean {
  const { rows } = stateOf(by).table;
  return mesh.hosts
    .flatMap((host) => [...(host.agent ? stateOf(host).table.rows : host.disk.rows).values()])
    .some((row) => isHostRemovalRow(row) && (row.id === by.id || !rows.has(rowKey(row))));
}
