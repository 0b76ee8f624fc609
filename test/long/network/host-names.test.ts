// Tasks resolve what their own host resolves, with musl and with glibc (rule N10).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { formMesh } from '../../hosts/mesh.ts';
import { namesFrom, placed } from '../../hosts/reach.ts';
import { giveResolver, questionsAt, setSearch } from '../../hosts/resolver.ts';
import { deploy, HEAL_MS, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const OFFICE = {
  'nas.office.example': '192.0.2.1',
  'nas.corp.internal': '192.0.2.2',
  'git.lab.office.example': '192.0.2.3',
  'one.office.example': '192.0.2.4',
};

const service = (host: number, more = ''): string =>
  `{ image: ${BUSYBOX_IMAGE}, ${more} deploy: { placement: { constraints: [node.hostname == h${host}] } } }`;
const STACK = `services:
  one: ${service(1)}
  two: ${service(2)}
  own: ${service(1, 'dns_search: elsewhere.example,')}
`;

let bed: Bed;
let one: Container;
let two: Container;

const taskOf = async (name: string) => (await running(bed, `office_${name}`))[0]!;
const poll = (task: Container, name: string) =>
  expect.poll(() => namesFrom(bed, task, name), { timeout: HEAL_MS, interval: 500 });

describe.skipIf(!available().ok)('the names of a host with a resolver on loopback', () => {
  beforeAll(async () => {
    bed = await raiseBed({ name: 'long-host-names', hosts: 2, agents: true });
    for (const host of [1, 2]) await giveResolver(bed, host, OFFICE);
    await prepareImages(bed);
    await formMesh(bed, { isEncrypted: true });
    await untilAllAlive(bed);
    await deploy(bed, 1, 'office', STACK);
    [one, two] = [await taskOf('one'), await taskOf('two')];
  });
  afterAll(() => bed?.down());

  it('are found in full, also in a private domain', async () => {
    await poll(one, 'nas.corp.internal').toEqual(['192.0.2.2']);
    expect(await namesFrom(bed, one, 'nas')).toEqual([]);
  });

  it("are found by each host's own search domains, in containers that run already", async () => {
    await setSearch(bed, 1, 'empty.example office.example');
    await setSearch(bed, 2, 'corp.internal');
    await poll(one, 'nas').toEqual(['192.0.2.1']);
    await poll(two, 'nas').toEqual(['192.0.2.2']);
    expect(await namesFrom(bed, one, 'git.lab')).toEqual(['192.0.2.3']);
    expect([await taskOf('one'), await taskOf('two')]).toEqual([one, two]);
  });

  it('are not searched for a service with `dns_search`', async () => {
    expect(await namesFrom(bed, await taskOf('own'), 'git.lab')).toEqual([]);
  });

  it('never hide a name of the mesh, and the resolver hears of none', async () => {
    expect(await namesFrom(bed, one, 'one')).toEqual([(await placed(bed, one)).address]);
    expect(await namesFrom(bed, one, 'two')).toHaveLength(1);
    expect(await namesFrom(bed, one, 'missing')).toEqual([]);
    const questions = await questionsAt(bed, 1);
    expect(questions).toContain('missing.office.example');
    expect(questions.filter((name) => /^(one|two)\b|shoal/.test(name))).toEqual([]);
  });
});
