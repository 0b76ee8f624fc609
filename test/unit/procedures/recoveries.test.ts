/**
 * The law of rule D20: once the host of a task is lost, the first command that shoal offers, pasted, brings
 * the newest data that a live host or the repository has, unless a person went back from it.
 */

import { readdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { commandOk } from '../../../sim/mesh/mesh.ts';
import { folderOf } from './fakes/engine.ts';
import { fakeFileTimes } from './fakes/file-times.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';
import { orderOf } from './paste.ts';
import { copiesOf, type Scene, STEPS, sceneOf, seeds, writesIn } from './pasts.ts';

fakeMachine();
fakeFileTimes();

function firstOffer({ mesh }: Scene): string | undefined {
  const problem = listProblems(mesh.state()).find(({ kind }) => kind === 'waits-for-data');
  return problem?.fixes?.find(({ command }) => command !== null)?.command ?? undefined;
}

it.each(seeds(12))('the first offer brings the newest data that a live host has (seed %i)', async (seed) => {
  const scene = await sceneOf(seed);
  const { mesh, bed, pick, volumes, home, rejected } = scene;
  const story = [`${volumes} on ${scene.live().length} hosts, standby: ${scene.hasStandby}`];
  for (let left = pick([1, 2, 3, 4, 5]); left > 0; left--) {
    const step = pick(['move', 'move', 'backUp', 'backUp', 'failOver', 'failOver', 'restore'] as const);
    await STEPS[step](scene);
    story.push(`${step}, on ${home()!.host.name}`);
    scene.write(home()!);
  }
  const lost = home()!;
  const alsoLost = scene.others().length > 1 && pick([true, false]) ? [pick(scene.others())] : [];
  for (const machine of [lost, ...alsoLost]) pullPlug(bed, machine);
  await play(bed, 60_000);
  if (pick([true, false, false]))
    commandOk(bed.mesh, scene.live()[0]!.host, { command: 'removeHost', host: lost.host.name });
  await play(bed, 40_000);
  const wanted = (writes: number[]): boolean => !writes.some((one) => rejected.has(one));
  const newest = volumes.map((volume) => Math.max(0, ...copiesOf(scene, volume).filter(wanted).flat()));
  const lastBefore = Math.max(
    ...volumes.flatMap((volume) => writesIn(volume, readdirSync(folderOf(lost.docker, volume)))),
  );
  if (newest.includes(0)) return expect(home()).toBeUndefined();

  const command = firstOffer(scene);
  expect(command, story.join('\n')).toBe('shoal recover crm');
  const { route, body, params } = orderOf(command!);
  const refusal = await mesh.order(route, body, params).then(() => null, String);
  expect(refusal, story.join('\n')).toBeNull();
  await play(bed, 15_000);
  expect(home(), story.join('\n')).toBeDefined();
  const got = volumes.map((volume) => Math.max(...scene.inUse(volume).filter((one) => one <= lastBefore)));
  expect(got, story.join('\n')).toEqual(newest);
});
