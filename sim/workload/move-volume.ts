/** Moves a volume to another host, in the steps of `agent/data/move/move.ts` (rule D14). */

import type { Millis } from '../../protocol/base/time.ts';
import { checkVolumeMove, isStartingOnMovedData } from '../../protocol/control/commands/volumes/move.ts';
import { isFailure } from '../../protocol/model/services/find.ts';
import { volumesWrittenByPlan } from '../../protocol/model/volumes/written.ts';
import { halt } from '../engine/engine.ts';
import { runningPlans } from '../engine/writers.ts';
import { hasAll, writesIn } from '../engine/writes.ts';
import { wait } from '../faults/draws.ts';
import type { Host } from '../machine/host.ts';
import { command, hostNamed, type Mesh, stateOf } from '../mesh/mesh.ts';
import { canCopy } from '../mesh/standbys.ts';
import { countRare } from '../run/counters.ts';
import { type Action, pick } from '../run/event.ts';
import { after } from '../world/world.ts';
import { reachable } from './command.ts';

const LOOK_MS = 50;
const STARTING_MS = 60_000;

/** `text`: the volume; `ms`: how long the copy takes */
export const moveVolume: Action = {
  draw: (mesh, random) => {
    const hosts = reachable(mesh);
    const copies = hosts.flatMap((host) => dataOn(host).map((text) => ({ host: host.name, text })));
    if (copies.length === 0 || hosts.length < 2) return [];
    const source = pick(random, copies);
    const others = hosts.filter(({ name }) => name !== source.host);
    const args = { ...source, other: pick(random, others).name, ms: wait(random, 50, 8_000) };
    return [{ afterMs: 0, what: 'move-volume', args }];
  },
  act: (mesh, { host: name = '', other = '', text: volume = '', ms = 0 }) => {
    const [from, to] = [hostNamed(mesh, name), hostNamed(mesh, other)];
    if (!from || !to || !canCopy(mesh, from, to)) return `${volume}: not now`;
    const plan = checkVolumeMove(stateOf(from), volume, to.id);
    if (isFailure(plan)) return plan.message;
    const { engine } = from;
    const isFree = (one: string): boolean =>
      engine.volumes.has(one) && !engine.frozen.has(one) && !dataOn(to).includes(one);
    if (!plan.filled.every(isFree)) return `${volume}: not now`;
    copy(mesh, { from, to, ...plan }, ms);
    return `${volume} from ${name} to ${other}`;
  },
};

const dataOn = ({ engine }: Host): string[] =>
  [...engine.volumes.keys()].filter((name) => !engine.spare.has(name));

interface Move {
  from: Host;
  to: Host;
  volumes: string[];
  filled: string[];
}

const writersOf = ({ from, filled }: Move): string[] =>
  runningPlans(from.engine).flatMap((plan) =>
    volumesWrittenByPlan(plan).some((one) => filled.includes(one)) ? plan.name : [],
  );

/**
 * Stops the writers, and lets none start until the move has ended. The move fails if a host or the path is
 * gone after `ms`.
 */
function copy(mesh: Mesh, move: Move, ms: Millis): void {
  const { from, to, volumes, filled } = move;
  const { agent, engine } = from;
  const release = (): void => {
    if (from.agent === agent) for (const name of filled) engine.frozen.delete(name);
  };
  const releaseAfterStarts = (leftMs: Millis): void => {
    if (from.agent !== agent || leftMs <= 0 || !isStartingOnMovedData(stateOf(from))) release();
    else after(mesh.world, LOOK_MS, () => releaseAfterStarts(leftMs - LOOK_MS));
  };
  for (const name of filled) engine.frozen.add(name);
  for (const name of writersOf(move)) halt(engine, name);
  after(mesh.world, ms, () => {
    if (from.agent !== agent || !canCopy(mesh, from, to) || writersOf(move).length > 0) return release();
    if (filled.some((name) => dataOn(to).includes(name))) return release();
    for (const name of filled) {
      if (!hasAll(writesIn(engine, name), writesIn(to.engine, name)) && mesh.doubled.size === 0)
        to.engine.losses.push(
          `let a move from ${from.name} overwrite ${name} with data that lacks its writes`,
        );
      to.engine.writes.set(name, writesIn(engine, name));
      to.engine.volumes.set(name, mesh.world.now);
      to.engine.spare.delete(name);
    }
    command(mesh, from, { command: 'moveVolumes', moved: volumes, filled, host: to.id }, ({ ok }) => {
      if (!ok) return release();
      after(mesh.world, 0, () => releaseAfterStarts(STARTING_MS));
      countRare(mesh.world, 'volume moved');
      for (const name of filled) engine.spare.add(name);
    });
  });
}
