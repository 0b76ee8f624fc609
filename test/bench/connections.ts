/** Measures how long clients of Redis wait for a server that is gone. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Bed, BUSYBOX_IMAGE, until } from '../hosts/bed.ts';
import { startClient } from '../hosts/clients.ts';
import { running } from '../hosts/containers.ts';
import { tell } from '../hosts/mesh.ts';
import { namesFrom } from '../hosts/reach.ts';
import { deploy, HEAL_MS, untilAllAlive } from '../hosts/scenario.ts';
import type { Figures } from './figures.ts';

const STACK = `
services:
  db:
    image: redis:7
    command: redis-server --appendonly yes
    volumes: ["data:/data"]
    deploy: { placement: { constraints: [node.hostname != h1] } }
  client: { image: ${BUSYBOX_IMAGE}, pull_policy: never, deploy: { placement: { constraints: [node.hostname == h1] } } }
volumes: { data: {} }
`;
/** A connect that hangs has ended by then. */
const LAST_CONNECT_MS = 20_000;

export async function connections(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const shoal = (...args: string[]) => tell(bed.host(1), ...args);
  await deploy(bed, 1, 'wait', STACK);
  const [from] = await running(bed, 'wait_client');
  const [address = ''] = await namesFrom(bed, from!, 'db');
  const server = async () =>
    (await until('Redis runs', HEAL_MS, async () => (await running(bed, 'wait_db'))[0])).host;
  for (let round = 1; round <= runs; round++) {
    const connects = await startClient(bed, from!, address, '6379');
    await until('the client connects', HEAL_MS, () => connects.notes().length > 0);
    await shoal('update', '--force', 'wait_db');
    await shoal('volume', 'move', 'wait_data', '--to', (await server()) === 2 ? 'h3' : 'h2');
    const drained = `h${await server()}`;
    await shoal('host', 'drain', '--with-data', drained);
    await shoal('host', 'activate', drained);
    await sleep(LAST_CONNECT_MS);
    await connects.stop();
    const waits = connects.notes().map(([, began, ended]) => Number(ended) - Number(began));
    figures.add('longest_connect_s', 's', Math.max(...waits) / 1000);

    const subscriber = await startClient(bed, from!, address, '6379', 'SUBSCRIBE news\r\n');
    await until('the client has subscribed', HEAL_MS, () => subscriber.notes().length > 0);
    const [lost, lostAt] = [await server(), Date.now()];
    await bed.kill(lost);
    const told = await until('it is told', HEAL_MS, () => subscriber.notes()[1]).catch(() => null);
    figures.add('waiting_client_told_s', 's', told ? (Number(told[1]) - lostAt) / 1000 : 'never');
    await bed.raise(lost);
    await untilAllAlive(bed);
  }
  await shoal('rm', '--stack', 'wait');
}
