/**
 * The law of folders: a move succeeds exactly if the target has no files that a person or a task has written,
 * and changes no such files.
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { startAgent } from '../../../../sim/machine/host.ts';
import { after } from '../../../../sim/world/world.ts';
import { ask } from '../ask.ts';
import { folderOf, hasVolume } from '../fakes/engine.ts';
import { type Files, readFiles, writeFiles } from '../fakes/files.ts';
import { kill, type Machine, play } from '../mesh.ts';
import { FOLDER } from '../shop.ts';
import { run } from './laws.ts';
import { writersOf } from './oracle.ts';
import { ordersOf } from './reading.ts';
import { machinesOf, primaryOf, type Week } from './week.ts';

const filesOn = ({ docker }: Machine): Files =>
  hasVolume(docker, FOLDER) ? readFiles(folderOf(docker, FOLDER)) : {};
const moveTo = ({ host }: Machine): string => `volume move ${FOLDER} --to ${host.name}`;

/** The source's agent dies once the target has the folder in place. */
async function leaveUnusedCopy(week: Week, target: Machine): Promise<void> {
  const { bed } = week;
  const source = primaryOf(week)!;
  bed.onStep = (_, name) => {
    if (!name.endsWith(`shoal-new to ${FOLDER.slice(1)}`)) return;
    kill(bed, source);
    after(bed.mesh.world, 1_000, () => startAgent(source.host));
  };
  ask(source, ordersOf(moveTo(target)).order);
  await play(bed, 15_000);
  bed.onStep = () => undefined;
}

/** Returns a function that prepares a target in some way, and then moves the folder there. */
export function folderSteps(week: Week): () => Promise<void> {
  const { bed, pick, diary } = week;
  const precious = new Map<string, Files>();
  function edit(machine: Machine): void {
    writeFiles(folderOf(machine.docker, FOLDER), { [pick(['rows', 'notes'])]: 'mine' });
    precious.set(machine.host.name, filesOn(machine));
  }
  function clear({ docker, host }: Machine): void {
    rmSync(folderOf(docker, FOLDER), { recursive: true, force: true });
    precious.delete(host.name);
  }
  return async () => {
    const source = primaryOf(week)!;
    const target = pick(machinesOf(week).filter((one) => one !== source));
    const before = pick(['as it is', 'cleared', 'unused copy']);
    const change = pick(['none', 'none', 'none', 'edited', 'replaced', 'edited during the copy']);
    diary.push(`${target.host.name}: ${before}, ${change}`);
    if (before !== 'as it is') clear(target);
    if (before === 'unused copy') await leaveUnusedCopy(week, target);
    if (change === 'replaced') clear(target);
    if (change === 'replaced' || change === 'edited') edit(target);
    const writer = precious.has(target.host.name) ? writersOf(bed)[0]!.container : null;
    bed.onStep = (_, name) => {
      if (
        change === 'edited during the copy' &&
        name.startsWith('copy half') &&
        !precious.has(target.host.name)
      )
        edit(target);
    };
    const { rows = '' } = filesOn(source);
    const isDone = await run(week, moveTo(target));
    bed.onStep = () => undefined;
    const story = diary.join('\n');
    assert.equal(isDone, !precious.has(target.host.name), story);
    if (writer) assert.equal(writer.seen.state, 'running', story);
    assert(filesOn(source)['rows']?.startsWith(rows), story);
    if (isDone) precious.set(source.host.name, filesOn(source));
    for (const [name, files] of precious) assert.deepEqual(filesOn(bed.machines.get(name)!), files, story);
  };
}
