/**
 * An automatic failover never takes a standby whose data an undo has given up, but a person may (rule F7).
 */

import { expect, it } from 'vitest';
import { setAsideVolumes } from '../../../protocol/model/volumes/aside.ts';
import { boot, cutPower } from '../../../sim/machine/host.ts';
import { commandOk, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { AUTO, problemsAt, story, writerNames } from './story.ts';

/** The first primary has failed over and is back, and its failover is undone. */
function afterUndo() {
  const { mesh, primary, standbyHost } = story(4, { ...AUTO, maxAgeMs: 600_000 });
  cutPower(primary);
  runFor(mesh, 60_000);
  boot(primary);
  runFor(mesh, 30_000);
  const [aside] = setAsideVolumes(stateOf(primary));
  commandOk(mesh, standbyHost, { command: 'revertVolume', volume: aside!.name, confirm: 'all' });
  return { mesh, primary, second: standbyHost };
}

it('waits for a person if the host of an undo is lost before the next sync', () => {
  const { mesh, primary, second } = afterUndo();
  const keeper = mesh.hosts.find((host) => host !== primary && host.engine.standbys.has('data'))!;
  cutPower(primary);
  runFor(mesh, 90_000);
  expect(writerNames(mesh)).toEqual([]);
  const [waiting] = problemsAt(second, 'waits-for-data');
  expect(JSON.stringify(waiting)).toContain('the data that an undo has given up');
  commandOk(mesh, second, { command: 'takeOver', volume: 'data', host: keeper.name });
  runFor(mesh, 30_000);
  expect(writerNames(mesh)).toEqual([keeper.name]);
});

it('fails over by itself to a standby from after the undo', () => {
  const { mesh, primary } = afterUndo();
  runFor(mesh, 60_000);
  cutPower(primary);
  runFor(mesh, 60_000);
  expect(writerNames(mesh)).toHaveLength(1);
});
