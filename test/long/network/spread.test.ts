// Replicas stay on different hosts (rule C64). The agents of tests move no tasks, so nothing repairs a bad
// placement.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, prepareImages, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { deploy, HEAL_MS, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const shop = (release: number): string => `services:
  web:
    image: ${WEB_IMAGE}
    environment: { RELEASE: "${release}" }
    deploy: { replicas: 2 }
  other:
    image: ${BUSYBOX_IMAGE}
    deploy: { replicas: 2, placement: { constraints: [node.hostname == h1] } }
`;

let bed: Bed;

async function expectOneOnEachHost(): Promise<void> {
  await expect.poll(() => running(bed, 'shop_web'), { timeout: HEAL_MS, interval: 500 }).toHaveLength(2);
  const replicas = await running(bed, 'shop_web');
  expect(replicas.map(({ host }) => host).sort()).toEqual([1, 2]);
}

describe.skipIf(!available().ok)('two replicas on two hosts, of which one has other tasks', () => {
  beforeAll(async () => {
    bed = await raiseBed({ name: 'long-spread', hosts: 2, agents: true });
    await prepareImages(bed);
    await tell(bed.host(1), 'init');
    await tell(bed.host(2), 'join', await tell(bed.host(1), 'invite'));
    await untilAllAlive(bed);
  });
  afterAll(() => bed?.down());

  it('stay apart through a deploy, three updates and a rollback', async () => {
    for (const release of [0, 1, 2, 3]) {
      await deploy(bed, 1, 'shop', shop(release));
      await expectOneOnEachHost();
    }
    await tell(bed.host(1), 'rollback', 'shop_web');
    await expectOneOnEachHost();
  });
});
