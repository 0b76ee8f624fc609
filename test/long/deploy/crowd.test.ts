// Replaces twenty replicas while clients keep asking for them by name. SHOAL_TEST_REQUESTS sets the least number of
// requests. daily.test.ts does the same with three replicas.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, until } from '../../hosts/bed.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { startTraffic } from '../../hosts/traffic.ts';

const REQUESTS = Number(process.env.SHOAL_TEST_REQUESTS ?? 10_000);
const ready = available();
const MINUTES = 60_000;

const CROWD = (colour: string) => `
services:
  many:
    image: shoal/web:test
    environment: { COLOUR: ${colour} }
    ports: [{ target: 80, mode: host }]
    deploy: { replicas: 20 }
`;
const many = scene.served('crowd', 'many', 20);

describe.skipIf(!ready.ok)('twenty replicas on five hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-crowd', 5);
    await scene.deploy(bed, 1, 'crowd', CROWD('red'));
    await scene.untilSettled(bed, many);
  }, 2 * MINUTES);

  afterAll(() => bed?.down(), MINUTES);

  it(
    'are replaced while no request by name fails',
    async () => {
      const traffic = startTraffic(bed.host(2), 'many.crowd');
      await scene.deploy(bed, 3, 'crowd', CROWD('blue'));
      await scene.untilSettled(bed, many, 3 * MINUTES);
      await until(`${REQUESTS} requests`, 5 * MINUTES, () => traffic.requests >= REQUESTS);
      await traffic.stop();
      console.log(`${traffic.requests} requests, answered by ${traffic.containers.size} containers`);
      expect(traffic.unanswered).toEqual([]);
      expect(traffic.fewest).toBe(20);
      expect(traffic.containers.size).toBe(40);
    },
    9 * MINUTES,
  );
});
