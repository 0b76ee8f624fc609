/**
 * The law of rule D32: a stack's data begins on one host, its standbys choose one host, and a drain, a
 * recovery and a restore keep it together.
 */
import { expect, it } from 'vitest';
import { hash32 } from '../../../protocol/base/random.ts';
import { standbysOf } from '../../../protocol/model/volumes/standbys.ts';
import { fakeFileTimes } from './fakes/file-times.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';
import { seeds } from './pasts.ts';
import { threeVolumes, VOLUMES } from './three-volumes.ts';

fakeMachine();
fakeFileTimes();

const params = { stack: 'crm' };

it.each(seeds(6))('three volumes stay on one host (seed %i)', async (seed) => {
  const standbys = VOLUMES.map((volume) => [0, 5_000, 7_000][hash32(`${seed} ${volume}`) % 3]!);
  const { mesh, bed, homeOf, pick, write } = await threeVolumes(seed, 5, standbys, seed % 3 > 0);
  const story = [`standbys: ${standbys}`];
  function expectTogether(): void {
    const homes = VOLUMES.map((volume) => homeOf(volume)?.host.name ?? volume);
    const copies = VOLUMES.flatMap((volume) =>
      standbysOf(mesh.state(), volume).filter((one) => one.isCurrent),
    );
    expect(new Set(homes).size, `${story}: ${homes}`).toBe(1);
    expect(new Set(copies.map(({ host }) => host)).size, `standbys after ${story}`).toBeLessThan(2);
  }
  expectTogether();
  for (const step of seed % 3 > 0 ? [pick(['drain', 'recover']), 'recover'] : ['drain']) {
    const home = homeOf('crm_db')!;
    story.push(step);
    // These are the moves of a drain.
    if (step === 'drain')
      for (const volume of VOLUMES) await mesh.order('POST /volumes/:volume/move', {}, { volume });
    else {
      await mesh.backUp('crm');
      write();
      await play(bed, 20_000);
      pullPlug(bed, home);
      await play(bed, 60_000);
      await mesh.order('POST /stacks/:stack/recover', {}, params);
    }
    await play(bed, 90_000);
    expectTogether();
  }
});

it.each(['recover', 'restore'] as const)('%s brings a lost volume to the rest of its stack', async (verb) => {
  const { mesh, bed, homeOf, live, move } = await threeVolumes(1, 4, [0, 0, 0], true);
  const [, lost, rest] = live().filter((one) => one !== homeOf('crm_db'));
  for (const volume of VOLUMES) {
    const to = volume === 'crm_db' ? lost! : rest!;
    if (homeOf(volume) !== to) await move(volume, to);
  }
  await mesh.backUp('crm');
  pullPlug(bed, lost!);
  await play(bed, 60_000);
  await mesh.order(`POST /stacks/:stack/${verb}`, verb === 'restore' ? { resume: true } : {}, params);
  expect(homeOf('crm_db')?.host.name).toBe(rest!.host.name);
});
