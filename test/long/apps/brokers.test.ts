// Redis with Sentinel and RabbitMQ of examples/ keep their data through a move, a drain, a partition and a
// lost host.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { copyExample } from '../../hosts/apps/examples.ts';
import { type Bed, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { live, mesh, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { volumesAt } from '../data/standby.ts';
import { problemsAt } from '../deploy/answers.ts';

const WAIT = { timeout: 240_000, interval: 2_000 };
const MEMBERS = [1, 2, 3];
const BROKER = 'rabbitmq_broker';

describe.skipIf(!available().ok)('Redis with Sentinel, and RabbitMQ', () => {
  let bed: Bed;
  let written = 0;

  const hostOf = async (service: string): Promise<number> => (await running(bed, service))[0]!.host;
  const without = (index: number): number[] => MEMBERS.filter((one) => one !== index);

  async function redis(service: string, ...args: string[]): Promise<string> {
    const [found] = await running(bed, `sentinel_${service}`);
    return found ? (await bed.docker(found.host, 'exec', found.id, 'redis-cli', ...args)).stdout.trim() : '';
  }
  const sentinel = (member: number, ...args: string[]) =>
    redis(`sentinel-${member}`, '-p', '26379', 'sentinel', ...args);
  const master = async (member = 1): Promise<string> =>
    (await sentinel(member, 'get-master-addr-by-name', 'main')).split('\n')[0]!;

  /** Asks the management API through the published port of a host. */
  async function rabbit(index: number, method: string, path: string, body: object): Promise<unknown> {
    const headers = { authorization: `Basic ${btoa('app:example')}`, 'content-type': 'application/json' };
    const url = `http://${bed.host(index).address}:15672/api/${path}`;
    const answer = await fetch(url, {
      method,
      headers,
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(10_000),
    });
    if (!answer.ok) throw new Error(`${answer.status} ${await answer.text()}`);
    return JSON.parse((await answer.text()) || 'null');
  }

  const untilQueued = (index: number) =>
    expect
      .poll(
        () =>
          rabbit(index, 'POST', 'queues/%2f/orders/get', {
            count: 99,
            ackmode: 'ack_requeue_true',
            encoding: 'auto',
          }),
        WAIT,
      )
      .toHaveLength(written);

  /**
   * Waits until all members are together and have all data. Then writes once more, and waits until the
   * replicas and the standby have that.
   */
  async function expectWhole(): Promise<void> {
    await untilAllAlive(bed);
    for (const member of MEMBERS) {
      await expect.poll(() => sentinel(member, 'ckquorum', 'main'), WAIT).toMatch(/^OK 3 usable Sentinels/);
      expect((await sentinel(member, 'sentinels', 'main')).match(/^runid$/gm)).toHaveLength(2);
    }
    await expect
      .poll(async () => redis(await master(), 'info', 'replication'), WAIT)
      .toMatch(/slave0:.*online.*slave1:.*online/s);
    await untilQueued(1);
    expect(await redis(await master(), 'incr', 'orders')).toBe(String(++written));
    const message = {
      properties: { delivery_mode: 2 },
      routing_key: 'orders',
      payload: 'one',
      payload_encoding: 'string',
    };
    expect(await rabbit(1, 'POST', 'exchanges/%2f/amq.default/publish', message)).toEqual({ routed: true });
    const since = Date.now();
    for (const member of MEMBERS)
      await expect.poll(() => redis(`redis-${member}`, 'get', 'orders'), WAIT).toBe(String(written));
    await until('the standby has the message', WAIT.timeout, async () => {
      const { standby } = (await volumesAt(bed.host(1))).find(({ name }) => name === 'rabbitmq_data') ?? {};
      return standby?.copies.some(
        ({ stage, takenAt }) => stage === 'current' && Date.parse(takenAt ?? '') > since,
      );
    });
  }

  beforeAll(async () => {
    bed = await mesh('long-brokers', 3, { apps: ['redis', 'rabbitmq'] });
    await copyExample(bed, 'sentinel').deploy();
    const example = copyExample(bed, 'rabbitmq');
    example.edit('compose.yml', 'after: 1m', 'after: 10s');
    await example.deploy();
    await until('the queue is made', WAIT.timeout, () =>
      rabbit(1, 'PUT', 'queues/%2f/orders', { durable: true }).then(
        () => true,
        () => false,
      ),
    );
  });
  afterAll(() => bed?.down());

  it('have one member of each kind on each host', async () => {
    for (const kind of ['redis', 'sentinel'])
      expect(
        (await Promise.all(MEMBERS.map((member) => hostOf(`sentinel_${kind}-${member}`)))).sort(),
      ).toEqual(MEMBERS);
    await expectWhole();
  });

  it('come through a drain', async () => {
    const host = `h${await hostOf(BROKER)}`;
    await tell(bed.host(1), 'host', 'drain', host, '--yes');
    await tell(bed.host(1), 'host', 'activate', host);
    await expectWhole();
  });

  it("come through a partition of the broker's host", async () => {
    const alone = await hostOf(BROKER);
    await bed.partition([[alone], without(alone)]);
    await until('the standby takes over', WAIT.timeout, async () =>
      (await running(bed, BROKER)).some(({ host }) => host !== alone),
    );
    await untilQueued(without(alone)[0]!);
    await bed.healAll();
    await expectWhole();
  });

  it("come through moves, which bring the broker to the master's host", async () => {
    const move = (volume: string, to: number) =>
      tell(bed.host(1), 'volume', 'move', volume, '--to', `h${to}`);
    const name = await master();
    const from = await hostOf(`sentinel_${name}`);
    for (const to of [without(from)[0]!, from]) await move(`sentinel_${name}`, to);
    await expectWhole();
    const shared = await hostOf(`sentinel_${await master()}`);
    if ((await hostOf(BROKER)) === shared) await move('rabbitmq_data', without(shared)[0]!);
    await move('rabbitmq_data', shared);
    await expectWhole();
  });

  it('both fail over when that host is lost, and are whole again when it returns', async () => {
    const former = await master();
    const lost = await hostOf(BROKER);
    expect(await hostOf(`sentinel_${former}`)).toBe(lost);
    const hosts = await Promise.all(MEMBERS.map((member) => hostOf(`sentinel_sentinel-${member}`)));
    const witness = 1 + hosts.findIndex((host) => host !== lost);
    await bed.kill(lost);
    await expect.poll(() => master(witness), WAIT).toMatch(new RegExp(`^(?!${former})redis-\\d$`));
    expect(await redis(await master(witness), 'get', 'orders')).toBe(String(written));
    await untilQueued(without(lost)[0]!);
    expect(await problemsAt(live(bed)[0]!)).toContainEqual(expect.objectContaining({ kind: 'taken-over' }));
    await bed.raise(lost);
    await expectWhole();
  });
});
