// Stacks run over several hosts as their compose files say. SHOAL_TEST_REPLICAS sets the size of the service
// that is replaced, and SHOAL_TEST_REQUESTS the least number of requests to it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { startTraffic } from '../../hosts/traffic.ts';

const REPLICAS = Number(process.env.SHOAL_TEST_REPLICAS ?? 6);
const REQUESTS = Number(process.env.SHOAL_TEST_REQUESTS ?? 1_000);
const ready = available();

/** `db` gets healthy, and `seed` ends, once a file is there. A power loss deletes that of `db`. */
const SHOP = `
services:
  web:
    image: shoal/web:test
    depends_on:
      db: { condition: service_healthy }
      seed: { condition: service_completed_successfully }
    deploy: { placement: { constraints: [node.hostname == h3] } }
  db:
    image: shoal/busybox:test
    healthcheck: { test: [CMD, test, -e, /tmp/ready], interval: 1s, retries: 1000 }
    tmpfs: [/tmp]
    deploy: { placement: { constraints: [node.hostname == h1] } }
  seed:
    image: shoal/busybox:test
    command: sh -c 'until test -e /tmp/ready; do sleep 0.1; done'
    deploy: { placement: { constraints: [node.hostname == h2] } }
`;

const CROWD = (release: string) => `
services:
  many:
    image: shoal/web:test
    ports: [{ target: 80, mode: host }]
    ${release}
    deploy:
      replicas: ${REPLICAS}
      update_config: { parallelism: 2, failure_action: rollback }
`;
const many = scene.served('crowd', 'many', REPLICAS);
const SICK = 'healthcheck: { test: [CMD, "false"], interval: 1s, retries: 1 }';

describe.skipIf(!ready.ok)('three hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-compose', 3);
  });

  afterAll(() => bed?.down());

  /**
   * Waits until the web server, which has no container yet, waits for this service, and then lets that go on.
   */
  async function release(service: string): Promise<void> {
    await until(`shop_web.1 waits for ${service}`, scene.HEAL_MS, async () => {
      const tasks = await scene.tasksAt(bed.host(3)).catch(() => []);
      return tasks.some((task) => task.name === 'shop_web.1' && task.message?.includes(service));
    });
    expect(await running(bed, 'shop_web')).toEqual([]);
    const { host, id } = await until(`${service} has a container`, scene.HEAL_MS, async () =>
      (await running(bed, service)).at(0),
    );
    ok(await bed.docker(host, 'exec', id, 'touch', '/tmp/ready'));
  }

  const untilServed = () =>
    until('shop_web.1 runs', scene.HEAL_MS, async () => (await running(bed, 'shop_web')).length === 1);

  it('start services in the order of depends_on, and again after all have lost power together', async () => {
    await restore(bed);
    await scene.deploy(bed, 2, 'shop', SHOP, '--detach');
    await release('shop_db');
    await release('shop_seed');
    await untilServed();

    await Promise.all(bed.hosts().map(({ index }) => bed.kill(index)));
    await Promise.all(bed.hosts().map(({ index }) => bed.raise(index)));
    await release('shop_db');
    await untilServed();
  });

  it('replace many replicas while no request by name fails', async () => {
    await restore(bed, { crowd: CROWD('environment: { COLOUR: red }') });
    await scene.untilSettled(bed, many);
    const traffic = startTraffic(bed.host(2), 'many.crowd');
    await scene.deploy(bed, 3, 'crowd', CROWD(''));
    await scene.untilSettled(bed, many);
    await until(`${REQUESTS} requests`, 5 * scene.HEAL_MS, () => traffic.requests >= REQUESTS);
    await traffic.stop();
    expect(traffic.unanswered).toEqual([]);
    expect(traffic.fewest).toBe(REPLICAS);
    expect(traffic.containers.size).toBe(2 * REPLICAS);
  });

  it('go back as a whole from a release that never gets healthy, and stop none of its tasks', async () => {
    await restore(bed, { crowd: CROWD('') });
    const ids = async () => scene.idsOf(await running(bed, 'crowd_many'));
    const before = scene.idsOf(await scene.untilSettled(bed, many));

    const host = bed.host(2);
    const file = join(host.dir, 'crowd.yml');
    writeFileSync(file, CROWD(SICK));
    const { code } = await scene.cli(host, 'deploy', '-f', file, '--timeout', '5m', 'crowd');
    expect(code).toBe(1);
    expect(await scene.servicesAt(host)).toMatchObject([{ name: 'crowd_many', wentBack: true }]);
    await until(
      'only the old release runs',
      scene.HEAL_MS,
      async () => (await ids()).join() === before.join(),
    );
  });
});
