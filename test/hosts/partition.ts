// Cuts the mesh into 1 | 2 hosts: both sides serve and accept commands, and after the heal each service runs
// once.
import { expect } from 'vitest';
import { type Bed, until } from './bed.ts';
import { running } from './containers.ts';
import { answering, endpointsAt } from './names.ts';
import * as scene from './scenario.ts';

const SHOP = (colour: string, replicas: number) => `
services:
  web:
    image: shoal/web:test
    environment: { COLOUR: ${colour} }
    ports: [{ target: 80, mode: host }]
    deploy: { replicas: ${replicas} }
  both:
    image: shoal/web:test
    ports: [{ target: 80, mode: host }]
    deploy: { replicas: 1 }
`;
const ONE = 'services: { it: { image: shoal/web:test, ports: [{ target: 80, mode: host }] } }';
const SIDES = [[1], [2, 3]];
const web = (replicas: number) => scene.served('shop', 'web', replicas);
const one = (stack: string) => scene.served(stack, 'it', 1);

/**
 * Returns the containers that answer at the endpoints of one host's DNS. Null: there are too few endpoints,
 * or one does not answer.
 */
async function servedFrom(bed: Bed, index: number, service: scene.Served): Promise<string[] | null> {
  const endpoints = await endpointsAt(bed.host(index), `${service.name}.${service.stack}`);
  if (endpoints?.length !== service.replicas) return null;
  const ids = await Promise.all(endpoints.map(answering));
  return ids.every((id) => id !== null) ? ids.filter((id) => id !== null).toSorted() : null;
}

const untilServedFrom = (bed: Bed, index: number, service: scene.Served): Promise<string[]> =>
  until(
    `h${index} serves ${service.replicas} of ${scene.fullName(service)} alone`,
    scene.HEAL_MS,
    async () => {
      const ids = await servedFrom(bed, index, service);
      const here = SIDES.find((side) => side.includes(index)) ?? [];
      const own = (await running(bed, scene.fullName(service))).filter(({ host }) => here.includes(host));
      return ids?.every((id) => own.some((container) => container.id.startsWith(id))) ? ids : undefined;
    },
  );

/** Runs the scenario on three hosts on which nothing runs. */
export async function cutInTwo(bed: Bed): Promise<void> {
  await scene.deploy(bed, 1, 'shop', SHOP('red', 3));
  const original = scene.idsOf(await scene.untilSettled(bed, web(3)));
  const [both] = await scene.untilSettled(bed, scene.served('shop', 'both', 1));
  await bed.partition(SIDES);
  await servesAllOnEitherSide(bed, original);
  await takesDifferentOrders(bed);
  await bed.healAll();
  const healedAt = performance.now();
  await hasEverythingOfBothSides(bed);
  scene.measured('heal: one published endpoint per slot after', performance.now() - healedAt);
  const [kept] = await scene.untilSettled(bed, scene.served('shop', 'both', 1));
  expect(kept?.id, 'the original is kept').toBe(both?.id);
  await scene.untilSettled(bed, web(2));
  for (const stack of ['left', 'right']) await scene.untilSettled(bed, one(stack));
  scene.measured('heal: one container per slot after', performance.now() - healedAt);
}

async function servesAllOnEitherSide(bed: Bed, original: string[]): Promise<void> {
  const cutAt = performance.now();
  await Promise.all([1, 2, 3].map((index) => untilServedFrom(bed, index, web(3))));
  scene.measured('cut 1 | 2: each side serves all by itself after', performance.now() - cutAt);
  for (const index of [1, 3]) await untilServedFrom(bed, index, scene.served('shop', 'both', 1));
  const now = (await running(bed, 'shop_web')).map(({ id }) => id.slice(0, 12));
  expect(now, 'nothing was stopped for it').toEqual(expect.arrayContaining(original));
}

/** Deploys new stacks, and edits one service differently on each side. */
async function takesDifferentOrders(bed: Bed): Promise<void> {
  await Promise.all([
    scene.deploy(bed, 1, 'left', ONE),
    scene.deploy(bed, 3, 'right', ONE),
    scene.cli(bed.host(1), 'scale', '-d', 'shop_web=2').then(({ code }) => expect(code).toBe(0)),
  ]);
  await Promise.all([untilServedFrom(bed, 1, one('left')), untilServedFrom(bed, 3, one('right'))]);
  await untilServedFrom(bed, 1, web(2));
  // The other side never heard of the scaling, and changes the version that it runs.
  await scene.deploy(bed, 2, 'shop', SHOP('blue', 3));
  await untilServedFrom(bed, 2, web(3));
}

async function hasEverythingOfBothSides(bed: Bed): Promise<void> {
  await scene.untilServed(bed, web(2));
  await scene.untilServed(bed, scene.served('shop', 'both', 1));
  await scene.untilServed(bed, one('left'));
  await scene.untilServed(bed, one('right'));
  for (const view of await Promise.all(scene.live(bed).map(scene.servicesAt))) {
    const names = view.map(({ name }) => name).toSorted();
    expect(names).toEqual(['left_it', 'right_it', 'shop_both', 'shop_web']);
  }
  const [detail] =
    (await scene.cli(bed.host(2), 'inspect', '--json', 'shop_web')).out.match(/COLOUR=\w+/) ?? [];
  expect(detail).toBe('COLOUR=blue');
}
