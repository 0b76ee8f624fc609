// What programs with musl and with glibc find for tasks and replicas (rules N27 to N29). The tests are the
// steps of one story.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { type Bed, BUSYBOX_IMAGE, ok, prepareImages, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { compose, composeAvailable } from '../../hosts/compose.ts';
import { type Container, containersOf, running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { namesFrom, placed } from '../../hosts/reach.ts';
import { giveResolver, setSearch } from '../../hosts/resolver.ts';
import { deploy, HEAL_MS, untilAllAlive } from '../../hosts/scenario.ts';

const ready = await composeAvailable();
const SEED = Number(process.env.SHOAL_TEST_SEED ?? 1);
const NETWORKS = ['red', 'green', 'blue', 'grey'];
const MANY = Array.from({ length: 120 }, (_, i) => `192.0.2.${i + 1}`);
const OUTSIDE = { 'many.example': MANY, 'box.example': '192.0.2.200' };
const LIBRARIES = { musl: 'lookup', glibc: 'getent ahosts' };
const LOOKUPS = 200;

const SHOP = `services:
  front: { image: ${BUSYBOX_IMAGE} }
  api:
    image: ${WEB_IMAGE}
    hostname: box
    networks: { default: { aliases: [backend] } }
    deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } }
`;

let bed: Bed;
let front: Container;

const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: HEAL_MS, interval: 500 });
const linesOf = async ({ host, id }: Container, script: string): Promise<string[]> =>
  ok(await bed.docker(host, 'exec', id, 'sh', '-c', script))
    .trim()
    .split('\n');

function randomProject(): string {
  const random = createRandom(SEED);
  const network = () => NETWORKS[randomBelow(random, NETWORKS.length)];
  const services = ['a', 'b', 'c', 'd', 'e'].map((name) => [
    name,
    {
      image: BUSYBOX_IMAGE,
      networks: [...new Set([network(), network()])],
      hostname: [undefined, `host-${name}`, `host_${name}`][randomBelow(random, 3)],
      deploy: { replicas: 1 + randomBelow(random, 2) },
    },
  ]);
  const networks = Object.fromEntries(NETWORKS.map((name) => [name, {}]));
  return JSON.stringify({ services: Object.fromEntries(services), networks });
}

async function inspect(container: Container) {
  const format = '{{.Config.Hostname}}{{range .NetworkSettings.Networks}} {{.IPAddress}}{{end}}';
  const said = ok(await bed.docker(1, 'inspect', '--format', format, container.id));
  const [hostname = '', ...addresses] = said.split(' ');
  const label = container.task.replace(/[_.]/g, '-') || container.name;
  const id = container.id.slice(0, 12);
  return { container, label, addresses, names: { number: label, id, ...(hostname !== id && { hostname }) } };
}

/**
 * Lets each container ask for each name of the others. Returns lines such as
 * `p-a-1 asks for the id of p-b-1: p-b-1`.
 */
async function survey(suffix = ''): Promise<string[]> {
  const all = await Promise.all((await containersOf(bed)).map(inspect));
  const lines = all.map(async (client) => {
    // A container finds its own hostname in /etc/hosts.
    const asked = all
      .flatMap(({ label, names }) => Object.entries(names).map(([kind, name]) => ({ label, kind, name })))
      .filter(({ name }) => name !== client.names.hostname);
    const script = asked.map(({ name }) => `echo = $(lookup ${name}${suffix} 2>/dev/null)`).join('\n');
    const answers = await linesOf(client.container, script);
    return asked.map(({ label, kind }, at) => {
      const addresses = answers[at]!.split(' ').slice(1);
      const found = addresses.map(
        (address) => all.find((one) => one.addresses.includes(address))?.label ?? address,
      );
      // With plain Docker a container has one address on each of its networks.
      return `${client.label} asks for the ${kind} of ${label}: ${[...new Set(found)].sort().join() || 'nothing'}`;
    });
  });
  return (await Promise.all(lines)).flat().sort();
}

/** With even chances, a share this small happens less than once in a million runs. */
function expectEven(firsts: string[]): void {
  const shares = [...Map.groupBy(firsts, (first) => first).values()].map(({ length }) => length / LOOKUPS);
  expect(shares).toHaveLength(2);
  expect(Math.min(...shares)).toBeGreaterThan(0.3);
}

describe.skipIf(!ready.ok)('the names of tasks and replicas', () => {
  beforeAll(async () => {
    bed = await raiseBed({ name: 'long-task-names', hosts: 2, agents: true });
    for (const host of [1, 2]) await giveResolver(bed, host, OUTSIDE);
    await prepareImages(bed);
  });
  afterAll(() => bed?.down());

  it(`resolve as with plain Docker, on the random networks of seed ${SEED}`, async () => {
    const { dir } = bed.host(1);
    writeFileSync(join(dir, 'compose.yaml'), randomProject());
    await compose(bed, 1, dir, '-p', 'p', 'up', '-d');
    const wanted = await survey();
    await compose(bed, 1, dir, '-p', 'p', 'down');
    expect(wanted.join('\n')).toMatch(/hostname of .*: p-/);
    expect(wanted.join('\n')).toContain('nothing');

    await tell(bed.host(1), 'init');
    await deploy(bed, 1, 'p', randomProject());
    await poll(() => survey('.shoal.internal')).toEqual(wanted);
    // Docker's own resolver answers for the id of every task on its host, before the mesh is asked.
    const isComparable = (_: string, at: number) => !/the id of .*: nothing/.test(wanted[at]!);
    expect((await survey()).filter(isComparable)).toEqual(wanted.filter(isComparable));
  });

  it('resolve across hosts, and before a name in a search domain', async () => {
    await tell(bed.host(2), 'join', await tell(bed.host(1), 'invite'));
    await untilAllAlive(bed);
    for (const host of [1, 2]) await setSearch(bed, host, 'example');
    await deploy(bed, 1, 'shop', SHOP);
    front = (await running(bed, 'shop_front'))[0]!;
    const replicas = await Promise.all((await running(bed, 'shop_api')).map((one) => placed(bed, one)));
    await poll(() => namesFrom(bed, front, 'box')).toEqual(replicas.map(({ address }) => address).sort());
    for (const { container, address } of replicas)
      for (const name of [container.id.slice(0, 12), container.task.replace(/[_.]/g, '-')])
        expect(await namesFrom(bed, front, name)).toEqual([address]);
  });

  it.each(Object.entries(LIBRARIES))('lead evenly to both replicas with %s', async (_, lookup) => {
    const script = `for i in $(seq ${LOOKUPS}); do for name in api backend; do set -- $(${lookup} $name); echo $name $1; done; done`;
    const lines = await linesOf(front, script);
    for (const name of ['api', 'backend']) expectEven(lines.filter((line) => line.startsWith(`${name} `)));
  });

  it.each(['many.example', 'many'])(
    'give as much of the big answer for %s as a program takes',
    async (name) => {
      const byMusl = await linesOf(front, `lookup ${name}`);
      expect(byMusl.length).toBeGreaterThan(10);
      expect(MANY).toEqual(expect.arrayContaining(byMusl));
      expect(await linesOf(front, `getent ahosts ${name} | grep STREAM`)).toHaveLength(MANY.length);
    },
  );
});
