/**
 * A failover never takes a standby that is being set aside, nor one of the data that an undo has given up
 * (rule F6).
 */
import { expect, it } from 'vitest';
import type { Command } from '../../../protocol/base/input.ts';
import { setAsideVolumes } from '../../../protocol/model/volumes/aside.ts';
import { bestStandby } from '../../../protocol/model/volumes/standbys.ts';
import { writesIn } from '../../../sim/engine/writes.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import { command, commandOk, type Mesh, runFor, runUntilTrue, stateOf } from '../../../sim/mesh/mesh.ts';
import { asideOn, story, writers } from './story.ts';

const MANUAL = { copies: 2, everyMs: 2_000 };
const SEEDS = [1, 2, 3, 4, 5, 6];
/** A failover from a live primary is refused while its task is healthy. */
const neverHealthy = () => ({ healthyMs: 3_600_000 });

const failOver = (host: string): Command => ({ command: 'takeOver', volume: 'data', host, isForced: true });

/** Lists the containers whose writes are in the host's volume. */
const containersIn = ({ engine }: Host): string[] => [...writesIn(engine, 'data').keys()];

/** Repeats the command as a script would, until it is accepted. */
function failOverAtOnce(mesh: Mesh, at: Host): void {
  runUntilTrue(mesh, 60_000, () => {
    const best = bestStandby(stateOf(at), 'data');
    const answer = best && command(mesh, at, failOver(best.host));
    runFor(mesh, 200);
    return answer?.result?.ok === true;
  });
}

it.each(SEEDS)('does not bring back the data that an undo has just given up (seed %i)', (seed) => {
  const { mesh, primary, standbyHost } = story(3, MANUAL, { seed, image: neverHealthy });
  const before = containersIn(primary);
  commandOk(mesh, primary, failOver(standbyHost.name));
  runUntilTrue(mesh, 30_000, () => asideOn(primary).length === 2);
  runFor(mesh, 15_000);
  const undone = containersIn(standbyHost).filter((one) => !before.includes(one));
  expect(undone).not.toEqual([]);

  commandOk(mesh, primary, { command: 'undoFailover', stack: 'db', isForced: false });
  runFor(mesh, (seed - 1) * 400);
  failOverAtOnce(mesh, primary);
  runFor(mesh, 30_000);

  const [writer, ...more] = writers(mesh);
  expect([writer === primary, more]).toEqual([false, []]);
  expect(containersIn(writer!).filter((one) => undone.includes(one))).toEqual([]);
});

it('is refused if one volume of the set has just been reverted', () => {
  const { mesh, primary, standbyHosts } = story(3, MANUAL, { image: neverHealthy });
  const [second, third] = standbyHosts as [Host, Host];
  for (const { name } of [second, third]) {
    commandOk(mesh, primary, failOver(name));
    runFor(mesh, 20_000);
  }
  const logs = setAsideVolumes(stateOf(primary)).find(({ of, host }) => of === 'logs' && host === third.id);
  commandOk(mesh, primary, { command: 'revertVolume', volume: logs!.name, confirm: 'all' });
  expect(() => commandOk(mesh, primary, failOver(second.name))).toThrow('the present data of logs');
});

it('takes the last standby if an undo cannot be carried out and the other primary is lost', () => {
  const { mesh, primary, standbyHosts } = story(3, MANUAL, { image: neverHealthy });
  const [second, third] = standbyHosts as [Host, Host];
  commandOk(mesh, primary, failOver(second.name));
  runFor(mesh, 30_000);
  cutPower(second);
  runFor(mesh, 40_000);
  for (const name of asideOn(primary)) primary.engine.volumes.delete(name);
  primary.engine.standbys.clear();
  commandOk(mesh, primary, { command: 'undoFailover', stack: 'db', isForced: true });
  runFor(mesh, 20_000);
  commandOk(mesh, primary, failOver(third.name));
  runFor(mesh, 30_000);
  expect(writers(mesh).map(({ name }) => name)).toEqual([third.name]);
});
