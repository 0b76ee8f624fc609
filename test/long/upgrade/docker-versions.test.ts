// Docker 20.10 and a current one in one mesh. Newer ones protect their containers by their own rules, and
// forward DNS questions in their own way. Each test goes on where the last has ended.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { DNS_ADDRESS } from '../../hosts/power.ts';
import { fetchFrom, fromOutside, namesFrom, type Placed, placed } from '../../hosts/reach.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: hosts with different versions of Docker, because ${ready.why}`);

const [OLD, NEWER] = [1, 2];
const DOCKERS_RESOLVER = '127.0.0.11';
const STACKS = ['shop', 'blog'];

/** Docker's own resolver knows each container by its host name, in whatever stack it is. */
const COMPOSE = `
services:
  db: { image: shoal/web:test, hostname: db, deploy: { mode: global } }
`;

/** `slow` keeps its engine from ending, which reports the end of `quick` meanwhile. */
const JOBS = `
services:
  quick:
    image: shoal/busybox:test
    command: ["sh", "-c", "trap 'exit 0' TERM; while :; do sleep 0.5; done"]
    restart: on-failure
    deploy: { mode: global }
  slow:
    image: shoal/busybox:test
    command: ["sh", "-c", "trap 'sleep 3; exit 0' TERM; while :; do sleep 0.5; done"]
    deploy: { mode: global }
`;

describe.skipIf(!ready.ok)('an old and a newer Docker in one mesh', () => {
  let bed: Bed;

  /** Returns the containers of a stack's `db`, the one on the old Docker first. */
  const find = async (stack: string): Promise<Placed[]> => {
    const found = await running(bed, `${stack}_db`);
    return Promise.all(found.toSorted((a, b) => a.host - b.host).map((one) => placed(bed, one)));
  };
  /** Lets each container ask each other one, and returns the client addresses that they see. */
  const clientsSeen = async (all: Placed[]): Promise<(string | null)[]> =>
    Promise.all(all.flatMap((from) => all.map((to) => fetchFrom(bed, from, to.address))));
  const allSeen = (all: Placed[]): string[] => all.flatMap((from) => all.map(() => from.address));

  /** Returns the addresses that a resolver gives a container, sorted. */
  const resolved = async ({ host, id }: Container, name: string, resolver: string): Promise<string[]> => {
    const answer = ok(await bed.docker(host, 'exec', id, 'nslookup', name, resolver));
    return [...answer.matchAll(/^Address: (\S+)$/gm)].map(([, found]) => found!).toSorted();
  };

  beforeAll(async () => {
    bed = await scene.mesh('e2e-versions', 2, { oldDocker: [1] });
    await Promise.all(STACKS.map((stack) => scene.deploy(bed, OLD, stack, COMPOSE)));
  });

  afterAll(() => bed?.down());

  it('has an old Docker, and one that blocks other hosts by itself, as all do from version 28 on', async () => {
    const majorOf = async (index: number): Promise<number> =>
      Number.parseInt(ok(await bed.docker(index, 'version', '--format', '{{.Server.Version}}')), 10);
    expect(await majorOf(OLD)).toBeLessThan(28);
    expect(await majorOf(NEWER)).toBeGreaterThanOrEqual(28);
  });

  it('leads from containers of each Docker to those of the other, which see their addresses', async () => {
    const shop = await find('shop');
    expect(shop.map(({ container }) => container.host)).toEqual([OLD, NEWER]);
    expect(await clientsSeen(shop)).toEqual(allSeen(shop));
  });

  it("gives each stack its own names, by Docker's resolver and by the agent's own address", async () => {
    for (const stack of STACKS) {
      const all = await find(stack);
      const addresses = all.map(({ address }) => address).toSorted();
      for (const { container } of all) {
        // Plain `db` means the container itself there, by its own hosts file.
        expect(await namesFrom(bed, container, `db.${stack}`)).toEqual(addresses);
        expect(await resolved(container, 'db.shoal.internal', DNS_ADDRESS)).toEqual(addresses);
        // Some programs ask DNS themselves and use no search domains.
        expect(await resolved(container, 'db', DOCKERS_RESOLVER)).toEqual(addresses);
        expect(ok(await bed.docker(container.host, 'exec', container.id, 'hostname'))).toBe('db');
      }
    }
  });

  it('keeps the host name of a later stack from containers that Docker would give it to', async () => {
    const later = '{ image: shoal/web:test, hostname: newcomer, deploy: { mode: global } }';
    await scene.deploy(bed, OLD, 'later', `services:\n  web: ${later}\n`);
    for (const { container } of await find('shop')) {
      const asked = ['exec', container.id, 'nslookup', 'newcomer', DOCKERS_RESOLVER];
      const { stdout } = await bed.docker(container.host, ...asked);
      expect(stdout).toContain(DOCKERS_RESOLVER);
      expect(stdout).not.toMatch(/^Address: /m);
    }
  });

  it('gives a slow reader all the output of a command on the old Docker, and its exit code', async () => {
    const line = "shoal run --host h1 shop_db -- sh -c 'seq 50000; exit 3' | (sleep 15; wc -l)";
    const ran = await bed.exec(NEWER, ['bash', '-o', 'pipefail', '-c', line]);
    expect(ran).toMatchObject({ code: 3, stdout: '50000\n', stderr: '' });
    const { data } = await scene.api(bed.host(NEWER)).call('GET /operations', {});
    expect(data).toMatchObject([{ state: 'failed' }]);
  });

  it('works again after both were restarted, with the tasks that should restart only on failure', async () => {
    await scene.deploy(bed, OLD, 'jobs', JOBS);
    await Promise.all([OLD, NEWER].map((index) => bed.stopEngine(index)));
    await Promise.all([OLD, NEWER].map((index) => bed.startEngine(index)));
    await until(
      'quick runs on both',
      scene.HEAL_MS,
      async () => (await running(bed, 'jobs_quick')).length === 2,
    );
    await until('containers of both reach each other', scene.HEAL_MS, async () => {
      const [shop, blog] = [await find('shop'), await find('blog')];
      if (shop.length < 2 || blog.length < 2) return false;
      return (await clientsSeen(shop)).join() === allSeen(shop).join();
    });
  });

  it("is closed to other stacks, to the newer Docker's other containers and to outsiders", async () => {
    const [[, target], [, other]] = [await find('shop'), await find('blog')];
    const id = ok(await bed.docker(NEWER, 'run', '--detach', 'shoal/busybox:test'));
    const stranger = { address: '', container: { ...target!.container, id } };
    for (const from of [other!, stranger]) expect(await fetchFrom(bed, from, target!.address)).toBeNull();
    expect(await fromOutside(bed, NEWER, target!.address)).toBe('timeout');
    // The agent may restore the rules before this notices.
    await until('it is open without our rules', scene.HEAL_MS, async () => {
      await bed.exec(NEWER, ['nft', 'delete', 'table', 'ip', 'shoal']);
      return (await fromOutside(bed, NEWER, target!.address)) === 'open';
    });
  });
});
