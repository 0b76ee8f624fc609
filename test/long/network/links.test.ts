// Links that carry nothing while heartbeats pass: a new address, a wrong MTU, and a slow line that is merely
// full.
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { doctorAt, problemsAt } from '../../hosts/findings.ts';
import { block, moveAway, moveBack, secondAddress, unblock } from '../../hosts/links.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const STACK = `
services:
  app:
    image: ${BUSYBOX_IMAGE}
    init: true
    command: sleep 9999
    deploy: { placement: { constraints: [node.hostname == h2] } }
  invoices:
    image: ${BUSYBOX_IMAGE}
    command: echo sent
    x-shoal: { schedule: "*/15 * * * * *" }
`;

const poll = <T>(look: () => Promise<T>) => expect.poll(look, { timeout: 120_000, interval: 500 });

describe.skipIf(!available().ok)('links between agents', () => {
  let bed: Bed;
  const exec = (...argv: string[]) => scene.cli(bed.host(1), 'exec', 's_app', ...argv);
  const untilExec = () => poll(() => exec('true')).toMatchObject({ code: 0 });
  const problems = () => problemsAt(bed.host(1));
  const deadLinks = (): number =>
    bed.hosts().flatMap(({ logFile }) => readFileSync(logFile, 'utf8').match(/carries nothing/g) ?? [])
      .length;

  /** The scheduled time of each container of the job that any host has had, by its id. */
  const runs = new Map<string, string>();
  async function noteRuns(): Promise<void> {
    const list = "docker ps -aq | xargs -r docker inspect -f '{{.Id}} {{.Config.Env}}'";
    for (const { index } of bed.hosts()) {
      const { stdout } = await bed.exec(index, ['sh', '-c', list]);
      for (const [, id, at] of stdout.matchAll(/^(\w+) .*SHOAL_SCHEDULED_AT=([^\s\]]+)/gm))
        runs.set(id!, at!);
    }
  }

  beforeAll(async () => {
    bed = await scene.mesh('links', 3);
    await bed.stopAgent(2);
    await bed.startAgent(2, { findsAddress: true });
    await scene.untilAllAlive(bed);
    await scene.deploy(bed, 1, 's', STACK);
  });
  afterAll(() => bed?.down());

  it('stay while a slow line is full', async () => {
    const before = deadLinks();
    ok(await bed.exec(2, 'tc qdisc add dev eth0 root tbf rate 512kbit burst 8kb latency 500ms'.split(' ')));
    onTestFinished(async () => void (await bed.exec(2, 'tc qdisc del dev eth0 root'.split(' '))));
    expect((await exec('sh', '-c', 'head -c 600000 /dev/urandom | base64')).code).toBe(0);
    expect(deadLinks()).toBe(before);
  });

  it('follow a running host to a new address', async () => {
    const host = bed.host(2);
    const addresses = async () => (await scene.hostsAt(host)).map(({ address }) => address).join();
    await moveAway(bed, host);
    scene.measured('exec after a new address', await scene.timed(untilExec));
    await poll(addresses).toContain(secondAddress(host));
    await poll(() => doctorAt(bed.host(1), '--network')).toMatchObject({ code: 0 });
    await moveBack(bed, host);
    scene.measured('exec after the loss of that address', await scene.timed(untilExec));
    await poll(problems).toEqual([]);
  });

  it('are a problem if they lose large packets, as is the overlay network, and no job runs twice', async () => {
    await block(bed, bed.host(2), 'large packets');
    await block(bed, bed.host(3), 'large overlay packets');
    await scene.deploy(
      bed,
      1,
      'large',
      `services: { app: { image: ${BUSYBOX_IMAGE}, command: sleep 9999 } }`,
      '--detach',
    );
    await poll(problems).toEqual(expect.arrayContaining(['no-link h2', 'large-packets h3']));
    expect((await scene.cli(bed.host(1), 'status')).code).toBe(1);
    await noteRuns();
    for (const host of bed.hosts()) await unblock(bed, host);
    await untilExec();
    await poll(problems).toEqual([]);
    await noteRuns();
    expect(runs.size).toBeGreaterThan(0);
    expect(new Set(runs.values()).size).toBe(runs.size);
  });

  it('do not hold up a deploy when a host has just been cut off', async () => {
    await bed.cut(3);
    const services = [{ Name: 'late', TaskTemplate: { ContainerSpec: { Image: BUSYBOX_IMAGE } } }];
    const deployed = scene.api(bed.host(1)).call('POST /deploy', { body: { services } });
    scene.measured('a deploy in the moment of a cut', await scene.timed(() => deployed));
    expect((await deployed).data).toMatchObject([{ result: 'created' }]);
  });
});
