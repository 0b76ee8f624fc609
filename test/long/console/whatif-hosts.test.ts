// Compares `shoal whatif` with a drain and a loss of power on real hosts: the same tasks run and wait.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { WhatIfReport } from '../../../protocol/base/contract/whatif.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { WEB_IMAGE } from '../../hosts/images.ts';
import { tell } from '../../hosts/mesh.ts';
import { cli, deploy, HEAL_MS, hostsAt, mesh, tasksAt } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const OWN = '127.0.0.1:5999/own:1';

/**
 * `big` reserves so much that no host has room for two of its tasks. With a command of its own, `web` gets a
 * replica on each host (rule C46).
 */
const stack = (bigBytes: number): string => `services:
  web: { image: ${WEB_IMAGE}, entrypoint: [sh, -c, exec /serve], command: [web], depends_on: [db], deploy: { replicas: 3 } }
  db:
    image: ${WEB_IMAGE}
    volumes: [data:/data]
    ports: [{ target: 80, published: 5432, mode: ingress }]
    deploy: { placement: { constraints: [node.hostname == h2] } }
  edge: { image: ${WEB_IMAGE}, ports: [{ target: 80, published: 8080, mode: host }], deploy: { replicas: 3 } }
  big: { image: ${WEB_IMAGE}, deploy: { replicas: 3, resources: { reservations: { memory: "${bigBytes}" } } } }
  probe: { image: ${WEB_IMAGE}, deploy: { mode: global } }
  own: { image: "${OWN}" }
volumes: { data: {} }
`;
const SERVICES = ['web', 'db', 'edge', 'big', 'probe', 'own'];

describe.skipIf(!available().ok)('whatif on three hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await mesh('whatif', 3);
    // Only h2 has this image, and no registry does.
    const folder = join(bed.host(2).dir, 'own');
    mkdirSync(folder);
    writeFileSync(join(folder, 'Dockerfile'), `FROM ${WEB_IMAGE}\nLABEL own=1\n`);
    ok(await bed.docker(2, 'build', '-t', OWN, folder));
    const [{ memoryBytes } = { memoryBytes: 0 }] = await hostsAt(bed.host(1));
    await deploy(bed, 2, 'shop', stack(Math.floor(memoryBytes * 0.6)), '-d');
    await untilAllRun();
  });

  afterAll(() => bed?.down());

  const runningTasks = async (): Promise<string[]> =>
    (await tasksAt(bed.host(1))).flatMap(({ name, state }) => (state === 'running' ? name : [])).sort();

  const untilAllRun = (): Promise<unknown> =>
    until('all tasks run', 2 * HEAL_MS, async () => (await runningTasks()).length === 14).catch(withTasks);

  async function withTasks(error: unknown): Promise<never> {
    throw new Error(`${error}\n${(await cli(bed.host(1), 'ps')).out}`);
  }

  /**
   * Asks h2, makes the change, and waits until the engines run the foreseen tasks. Returns the outcomes by
   * service.
   */
  async function compare(flag: string, change: () => Promise<unknown>): Promise<string[]> {
    const before = await runningTasks();
    const { code, out } = await cli(bed.host(2), 'whatif', flag, 'h2', '--json');
    const [{ tasks, dark }] = (JSON.parse(out).data as WhatIfReport).cases as [WhatIfReport['cases'][0]];
    expect(code).toBe(1);
    expect(await runningTasks(), 'the question changes nothing').toEqual(before);
    expect(dark).toContainEqual({ type: 'port', name: '5432/tcp', service: 'shop_db', isBrief: false });
    // A drained host cannot know that the others lack an image, so it keeps that task (rule C12).
    // Its global task stops last, and so stays too (rule V38).
    const kept = flag === '--drain' ? ['shop_own', 'shop_probe'] : [];
    const staying = tasks.filter(({ service }) => kept.includes(service));
    const gone = tasks.filter((task) => task.to === null && !staying.includes(task)).map(({ task }) => task);
    const foreseen = before.filter((name) => !gone.includes(name));
    await change();
    const isAsForeseen = async (): Promise<boolean> => {
      const containers = (await Promise.all(SERVICES.map((name) => running(bed, `shop_${name}`)))).flat();
      const isMoved =
        containers.length === foreseen.length &&
        containers.filter(({ host }) => host === 2).length === staying.length;
      return isMoved && (await runningTasks()).join() === foreseen.join();
    };
    await until(`only ${foreseen} run`, HEAL_MS, isAsForeseen).catch(withTasks);
    const waiting = tasks.filter(({ outcome }) => outcome === 'no-host' || outcome === 'data');
    const listed = new Set((await tasksAt(bed.host(1))).map(({ name }) => name));
    expect(waiting.filter(({ task }) => !listed.has(task))).toEqual([]);
    return [...new Set(tasks.map(({ service, outcome }) => `${service} ${outcome}`))];
  }

  const OUTCOMES = [
    ...['shop_big no-host', 'shop_db data', 'shop_edge no-host'],
    ...['shop_own no-host', 'shop_probe ends', 'shop_web moves'],
  ];

  it('tries each host, and refuses a name that no host has', async () => {
    const { code, out } = await cli(bed.host(1), 'whatif', '--json');
    const { cases }: WhatIfReport = JSON.parse(out).data;
    expect(code).toBe(1);
    expect(cases.flatMap(({ lose, fits }) => (fits ? [] : lose)).toSorted()).toEqual(['h1', 'h2', 'h3']);
    expect(await cli(bed.host(1), 'whatif', '--lose', 'h9')).toMatchObject({
      code: 1,
      err: expect.stringContaining('h9'),
    });
  });

  it('foresees the loss of the host that answers', async () => {
    expect(await compare('--lose', () => bed.kill(2))).toEqual(OUTCOMES);
  });

  it('foresees a drain', async () => {
    await bed.raise(2);
    await untilAllRun();
    const drain = () => tell(bed.host(1), 'host', 'drain', '-d', 'h2', '--yes');
    const isOther = (line: string): boolean => !line.startsWith('shop_web');
    expect((await compare('--drain', drain)).filter(isOther)).toEqual(OUTCOMES.filter(isOther));
  });
});
