/** No command after a removal finds a task of the removed service still writing (rule D16). */

import { mkdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { RemovalResult } from '../../../protocol/base/contract/stacks.ts';
import { CLAIM_LABEL } from '../../../protocol/base/formats/labels.ts';
import { volumeWriterFromLabels } from '../../../protocol/model/volumes/writers.ts';
import { ask, carryOut, type Order } from './ask.ts';
import { newMesh, service } from './crm.ts';
import { type Dockerd, folderOf, runningOn } from './fakes/engine.ts';
import { writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';

fakeMachine();

const REMOVALS: Record<string, Order> = {
  'stack rm': { route: 'DELETE /stacks/:stack', params: { stack: 'crm' } },
  'service rm': { route: 'DELETE /services/:service', params: { service: 'crm_db' } },
};

const writersOn = (docker: Dockerd, names: readonly string[]) =>
  runningOn(docker)
    .filter(({ volumes }) => volumes.some((one) => names.includes(one)))
    .map(({ seen, labels, volumes }) =>
      volumeWriterFromLabels(seen.name, '', { ...labels, [CLAIM_LABEL]: seen.claim }, volumes),
    );

/** The database runs on `host`, and goes on for `stopMs` after its stop signal. */
async function deployed(volumes: string[], host: string, stopMs: number) {
  const mesh = await newMesh(2);
  for (const { docker, member } of mesh.bed.machines.values()) {
    docker.stopMs = stopMs;
    member.engine.writers = async (names) => writersOn(docker, names);
  }
  const Placement = { Constraints: [`node.hostname==${host}`] };
  await mesh.deploy('crm', [service('crm_db', 'v1', volumes, { Placement })]);
  expect(mesh.running()).toHaveLength(1);
  return { ...mesh, h1: mesh.bed.machines.get('h1')! };
}

const CASES = Object.keys(REMOVALS).flatMap((removal) =>
  ['crm_db', '/srv/data'].flatMap((volume) => ['h1', 'h2'].map((host) => [removal, volume, host] as const)),
);

it.each(CASES)('%s ends only after the last write to %s on %s', async (removal, volume, host) => {
  const { bed, h1, running } = await deployed([volume], host, 8_000);
  await carryOut(bed, h1, REMOVALS[removal]!);
  expect(running()).toEqual([]);
});

it.each([
  ['writes no data', [], 8_000],
  ['never ends', ['crm_db'], 3_600_000],
])('a removal does not wait for a task that %s', async (_, volumes, stopMs) => {
  const { bed, h1, running } = await deployed(volumes, 'h2', stopMs);
  await carryOut(bed, h1, REMOVALS['stack rm']!);
  expect(running()).toHaveLength(1);
});

it.each([1, 2, 5])('a removal still waits if the engine fails to answer look %i', async (failing) => {
  const { bed, h1, running } = await deployed(['crm_db'], 'h2', 8_000);
  const { docker, member } = bed.machines.get('h2')!;
  let looks = 0;
  member.engine.writers = async (names) => {
    if (++looks === failing) throw new Error('no answer');
    return writersOn(docker, names);
  };
  const { notes } = await carryOut<RemovalResult>(bed, h1, REMOVALS['stack rm']!);
  expect([running(), notes]).toEqual([[], undefined]);
});

it('a removal that gives up says where the data may still be written', async () => {
  const { bed, h1 } = await deployed(['crm_db'], 'h2', 3_600_000);
  const { notes } = await carryOut<RemovalResult>(bed, h1, REMOVALS['stack rm']!);
  expect(notes).toEqual([expect.stringMatching(/h2 may still write/)]);
});

it('a removal does not wait out its limit for a host that has just died', async () => {
  const { bed, h1 } = await deployed(['crm_db'], 'h2', 8_000);
  pullPlug(bed, bed.machines.get('h2')!);
  const { notes } = await carryOut<RemovalResult>(bed, h1, REMOVALS['stack rm']!);
  expect(notes).toBeUndefined();
});

it('`volume use` is refused while the task of an interrupted removal writes', async () => {
  const { bed, h1, running } = await deployed(['crm_db'], 'h2', 8_000);
  mkdirSync(folderOf(h1.docker, 'crm_db'), { recursive: true });
  writeFiles(folderOf(h1.docker, 'crm_db'), { a: 'copied' });
  ask(h1, REMOVALS['stack rm']!);
  await play(bed, 1_000);
  const use: Order = {
    route: 'POST /volumes/:volume/use',
    params: { volume: 'crm_db' },
    body: { host: 'h1' },
  };
  await expect(carryOut(bed, h1, use)).rejects.toThrow(/crm_db.*still.*h2/);
  await play(bed, 20_000, () => running().length === 0);
  await carryOut(bed, h1, use);
});
