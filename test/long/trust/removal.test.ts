// The host that has deployed a shop is removed: the shop serves on, and the host can do nothing more
// (rule T2). Then the other two remove each other (rule T7). Each test goes on where the last has ended.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ErrorCode } from '../../../protocol/base/contract/errors.ts';
import type { Ran } from '../../cli/run.ts';
import { type Bed, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { tell } from '../../hosts/mesh.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { run } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const LATER = 'set-after-the-removal';
const SHOP = `
services:
  web: { image: ${WEB_IMAGE}, ports: ["8080:80"], secrets: [password], deploy: { replicas: 2 } }
secrets: { password: { external: true } }
`;
const INTRUDER = `services: { web: { image: ${WEB_IMAGE} } }`;
const GLOBAL = `services: { web: { image: ${WEB_IMAGE}, deploy: { mode: global } } }`;

const errorOf = ({ out }: Ran): ErrorCode | undefined => JSON.parse(out).error?.code;

describe.skipIf(!available().ok)('a removed host', () => {
  let bed: Bed;
  let ownInvite: string;
  let starts: string[];

  const shoal = (index: number, ...args: string[]) => tell(bed.host(index), ...args);
  const cli = (index: number, ...args: string[]) => scene.cli(bed.host(index), ...args);
  const api = (index: number) => scene.api(bed.host(index));
  const hostsAt = async (index: number) => (await scene.hostsAt(bed.host(index))).map(({ name }) => name);
  const servicesAt = async (index: number) =>
    (await scene.servicesAt(bed.host(index))).map(({ name }) => name);
  const hasLater = async (index: number) =>
    (await run(['grep', '-rq', LATER, bed.host(index).dataDir])).code === 0;

  function file(text: string): string {
    const path = join(bed.host(2).dir, 'content');
    writeFileSync(path, text);
    return path;
  }

  async function startsOfShop(): Promise<string[]> {
    const inspected = (await running(bed, 'shop_web')).map(({ host, id }) =>
      bed.docker(host, 'inspect', '-f', '{{.Id}} {{.State.StartedAt}}', id),
    );
    return (await Promise.all(inspected)).map((one) => ok(one)).toSorted();
  }

  const statusAt = (index: number): Promise<unknown> =>
    visit(bed.host(index).address, 'http://shop:8080/').then(({ status }) => status, String);

  /** Returns the different statuses with which the ports of h2 and h3 answer during an action. */
  async function statusesDuring(action: () => Promise<unknown>): Promise<unknown[]> {
    const statuses = new Set<unknown>();
    let isOver = false;
    const acting = action().finally(() => {
      isOver = true;
    });
    const visiting = [2, 3].map(async (index) => {
      for (; !isOver; await pause(200)) statuses.add(await statusAt(index));
    });
    await Promise.all([acting, ...visiting]);
    return [...statuses];
  }

  const untilFirstHasLeft = () =>
    until(
      'h1 has left',
      scene.HEAL_MS,
      async () => errorOf(await cli(1, 'hosts', '--json')) === 'NOT_A_MEMBER',
    );

  /** A removed host refuses to join until it has stopped its containers. */
  const joinFirst = (invite: string): Promise<Ran> =>
    until('h1 can join', scene.HEAL_MS, async () => {
      const ran = await cli(1, 'join', invite, '--json');
      return errorOf(ran) === 'ALREADY_A_MEMBER' ? undefined : ran;
    });

  beforeAll(async () => {
    bed = await scene.mesh('removal', 3);
    await shoal(1, 'host', 'drain', 'h1');
    await shoal(1, 'secret', 'set', 'password', file('opensesame'));
    await scene.deploy(bed, 1, 'shop', SHOP);
    for (const index of [2, 3])
      await until(`h${index} serves the shop`, scene.HEAL_MS, async () => (await statusAt(index)) === 200);
    ownInvite = await shoal(1, 'invite');
    starts = await startsOfShop();
    expect(starts).toHaveLength(2);
  });

  afterAll(() => bed?.down());

  it('changes nothing and learns nothing after the heal of a partition, also when the others have restarted', async () => {
    const statuses = await statusesDuring(async () => {
      await bed.partition([[1], [2, 3]]);
      await until('h1 has failed', scene.HEAL_MS, async () =>
        (await scene.hostsAt(bed.host(2))).some(({ name, state }) => name === 'h1' && state === 'failed'),
      );
      await shoal(2, 'host', 'remove', 'h1');
      await shoal(2, 'config', 'set', 'later', file(LATER));
      await scene.deploy(bed, 1, 'intruder', INTRUDER, '--detach');
      await cli(1, 'rm', 'shop_web');
    });
    expect(statuses).toEqual([200]);
    expect(await servicesAt(1)).toEqual(['intruder_web']);
    await Promise.all([2, 3].map((index) => bed.stopAgent(index).then(() => bed.startAgent(index))));
    await bed.healAll();
    await untilFirstHasLeft();

    for (const index of [2, 3]) expect(await servicesAt(index)).toEqual(['shop_web']);
    expect([await hasLater(1), await hasLater(3)]).toEqual([false, true]);
    expect(await startsOfShop()).toEqual(starts);
  });

  it('cannot join again by its own invite', async () => {
    expect(await joinFirst(ownInvite)).toMatchObject({ code: 1 });
    expect(await hostsAt(2)).toEqual(['h2', 'h3']);
    expect(await hasLater(1)).toBe(false);
  });

  it('is named by secret ls and doctor, since it could read the password', async () => {
    const secrets = JSON.parse(await shoal(3, 'secret', 'ls', '--json')).data;
    expect(secrets).toMatchObject([{ name: 'password', exposedTo: ['h1'] }]);
    const { advice } = JSON.parse((await cli(3, 'doctor', '--network', '--json')).out).data;
    expect(advice).toContainEqual(expect.stringContaining('password'));
  });

  it('loses its open exec and its tunnel while it runs, even if its agent does not help', async () => {
    await shoal(1, 'join', await shoal(2, 'invite'));
    await scene.untilAllAlive(bed);
    await scene.deploy(bed, 2, 'each', GLOBAL);
    const tasks = await running(bed, 'each_web');
    const [own, other] = [1, 2].map((index) => tasks.find(({ host }) => host === index)!);
    const inOther = (...argv: string[]) => bed.docker(2, 'exec', other!.id, ...argv);
    const address = ok(await inOther('hostname', '-i')).split(' ')[0]!;
    const reaches = async () =>
      (await bed.docker(1, 'exec', own!.id, 'timeout', '3', 'wget', '-qO-', `http://${address}/`)).code === 0;
    const has = async (path: string) => (await inOther('test', '-e', path)).code === 0;
    const session = `shoal exec -i each_web.h2 sh -c 'touch /open; cat; touch /ended' < <(sleep 600 2>&-)`;
    const exec = bed.exec(1, ['bash', '-c', session], { timeoutMs: 3 * scene.HEAL_MS });
    await until('the exec is open', scene.HEAL_MS, () => has('/open'));

    bed.freeze(1);
    expect([await reaches(), await has('/ended')]).toEqual([true, false]);
    ok(await dockerAt(bed.host(3), ['node', 'rm', '--force', 'h1']));
    await until('the exec has ended', scene.HEAL_MS, () => has('/ended'));
    await until('the tunnel has ended', scene.HEAL_MS, async () => !(await reaches()));
    bed.thaw(1);
    expect((await exec).code).not.toBe(0);
    await untilFirstHasLeft();
    expect(await startsOfShop()).toEqual(starts);
  });

  it('stops no container if it has removed its remover too, also when a newcomer can reach both', async () => {
    await bed.partition([[2], [3]]);
    await Promise.all([
      shoal(2, 'host', 'remove', '--force', 'h3'),
      shoal(3, 'host', 'remove', '--force', 'h2'),
    ]);
    const before = await until('each side runs both tasks', scene.HEAL_MS, async () => {
      const found = await running(bed, 'shop_web');
      return found.length === 4 && scene.idsOf(found);
    });
    await bed.healAll();
    expect(await joinFirst(await shoal(2, 'invite'))).toMatchObject({ code: 0 });
    for (const index of [2, 3]) {
      await until(`h${index} reports the dispute`, scene.HEAL_MS, async () =>
        (await api(index).call('GET /alerts', {})).data.some(({ kind }) => kind === 'dispute'),
      );
      expect(await cli(index, 'doctor')).toMatchObject({ code: 1 });
    }
    expect(await Promise.all([1, 2, 3].map(hostsAt))).toEqual([['h1', 'h2'], ['h1', 'h2'], ['h3']]);
    expect(scene.idsOf(await running(bed, 'shop_web'))).toEqual(before);

    await shoal(3, 'leave', '--force');
    await shoal(3, 'join', await shoal(2, 'invite'));
    await scene.untilAllAlive(bed);
    await until('two tasks run', scene.HEAL_MS, async () => (await running(bed, 'shop_web')).length === 2);
  });
});
