/** `docker stack deploy` treats a moved tag as `shoal deploy` does (rule N4). */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { digestOf } from '../../../protocol/base/formats/image-name.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { specImage, withImage } from '../../../protocol/model/services/image.ts';
import { swarmService } from '../../../protocol/views/swarm/services.ts';
import { commandOk } from '../../../sim/mesh/mesh.ts';
import { createRegistry, type Member, specOf } from '../mesh/moving-tags.ts';
import { newMesh } from './crm.ts';
import { fromStackFile, sendByDocker } from './docker-client.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';

fakeMachine();

const DB = { tag: 'postgres:17', hasData: true };
const APP = { tag: 'team/public:stable', hasData: true };

async function deployed(member: Member) {
  const { bed, state } = await newMesh(1);
  const { host, member: agent } = bed.machines.get('h1')!;
  const registry = createRegistry();
  agent.engine.readTag = async (query) => registry.answer(query);
  /** The client adds the digest and the platforms, and each new image has one more. */
  function resolved(spec: ServiceSpec): ServiceSpec {
    const digest = registry.digestOf(member.tag);
    const added = digest === createRegistry().digestOf(member.tag) ? [] : ['s390x'];
    const Platforms = ['amd64', ...added].map((Architecture) => ({ Architecture, OS: 'linux' }));
    const TaskTemplate = { ...spec.TaskTemplate, Placement: { Platforms } };
    return withImage({ ...spec, TaskTemplate }, `${member.tag}@${digest}`);
  }
  const written = fromStackFile('shop', specOf(member, 0));
  const stackDeploy = (spec = written) => sendByDocker(bed, resolved(spec));
  const held = () => serviceNamed(state(), 'shop_s0');
  async function removeStack(): Promise<void> {
    commandOk(bed.mesh, host, { command: 'removeServices', services: ['shop_s0'] });
    await play(bed, 15_000);
  }
  expect(await stackDeploy()).toMatchObject({ end: 'done' });
  const digest = () => held() && digestOf(specImage(held()!.spec));
  return { bed, agent, state, registry, resolved, stackDeploy, removeStack, held, digest };
}

describe.each([
  ['a running service', false],
  ['the data of a removed stack', true],
])('on %s', (_, isRemoved) => {
  it.each<[string, Member, 'push' | 'reindex', 'keeps' | 'follows' | 'refuses']>([
    ['an official image', DB, 'push', 'keeps'],
    ['an official image without data', { ...DB, hasData: false }, 'push', 'follows'],
    ['an official image with `always`', { ...DB, policy: 'always' }, 'push', 'follows'],
    ['an image with a login', { ...APP, tag: 'team/private:stable' }, 'push', 'follows'],
    ['a public image', APP, 'push', 'refuses'],
    ['a public image with `missing`', { ...APP, policy: 'missing' }, 'push', 'keeps'],
    ['the image of another processor', APP, 'reindex', 'keeps'],
  ])('%s', async (_, member, move, outcome) => {
    const { registry, stackDeploy, removeStack, held, digest } = await deployed(member);
    const [first, task] = [digest(), held()?.spec.TaskTemplate];
    if (isRemoved) await removeStack();
    const before = digest();
    registry[move](member.tag);
    const { end, said } = await stackDeploy();
    const wanted = { keeps: first, follows: registry.digestOf(member.tag), refuses: before }[outcome];
    expect([end, digest()], said).toEqual([outcome === 'refuses' ? 'failed' : 'done', wanted]);
    if (outcome === 'refuses') expect(said).toContain('shoal.pull-policy: always');
    if (outcome === 'keeps' && !isRemoved) expect(held()?.spec.TaskTemplate).toEqual(task);
  });
});

it('a digest in the file, and the advised edit, are changes that somebody has made', async () => {
  const { bed, state, registry, resolved, stackDeploy, held, digest } = await deployed(DB);
  registry.push(DB.tag);
  expect((await stackDeploy()).said).toContain('`docker service update --image postgres:17 shop_s0`');
  await sendByDocker(bed, resolved(swarmService(state(), held()!).Spec));
  expect(digest()).toBe(registry.digestOf(DB.tag));
  registry.push(DB.tag);
  await stackDeploy(fromStackFile('shop', resolved(specOf(DB, 0))));
  expect(digest()).toBe(registry.digestOf(DB.tag));
});

it('an app with a login follows its tag, although its pipeline pushes again during the deploy', async () => {
  const own = { ...APP, tag: 'team/private:stable' };
  const { agent, registry, stackDeploy, digest } = await deployed(own);
  registry.push(own.tag);
  const sent = registry.digestOf(own.tag);
  agent.engine.readTag = async (query) => {
    registry.push(own.tag);
    return registry.answer(query);
  };
  expect([(await stackDeploy()).end, digest()]).toEqual(['done', sent]);
});

it('a new service gets the bare tag of a database that runs without a digest', async () => {
  const registry = createRegistry();
  const image = { id: 'sha256:bbbbbbbbbbbbbbbb', digests: [registry.digestOf(DB.tag)] };
  const { bed, state } = await newMesh(1);
  bed.onStart = (_, { seen }) => void Object.assign(seen, { image });
  bed.machines.get('h1')!.member.engine.readTag = async (query) => registry.answer(query);
  await sendByDocker(bed, fromStackFile('shop', specOf(DB, 0)));
  registry.push(DB.tag);
  const dump = fromStackFile('shop', specOf({ ...DB, hasData: false }, 1));
  const { end, said } = await sendByDocker(bed, withImage(dump, `${DB.tag}@${registry.digestOf(DB.tag)}`));
  expect(end, said).toBe('done');
  expect(specImage(serviceNamed(state(), 'shop_s1')!.spec)).toBe(DB.tag);
});
