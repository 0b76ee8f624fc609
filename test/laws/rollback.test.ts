/** A rollback equals deploying the earlier file, apart from what it keeps (rule C51). */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { Command } from '../../protocol/base/input.ts';
import { copyState } from '../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../protocol/control/commands/execute.ts';
import { newestFileVersion } from '../../protocol/model/objects/files/versions.ts';
import { describeSpecChanges } from '../../protocol/model/services/changes.ts';
import { volumeHome } from '../../protocol/model/volumes/home.ts';
import { stackComposeFile } from '../../protocol/views/queries/stacks.ts';
import { swarmService } from '../../protocol/views/swarm/services.ts';
import { runFor } from '../../sim/mesh/mesh.ts';
import { STAFF } from '../unit/mesh/network/route-changes.ts';
import { starts } from '../unit/mesh/scenario.ts';
import { deploying, spec, usersMesh } from '../unit/mesh/users.ts';
import { draw, SEEDS } from './projects.ts';

const OF_STACK: Command = { command: 'rollbackStack', stack: 'shop' };
const OF_WEB = { command: 'rollback', service: 'shop_web' } as const;

function shop() {
  const world = usersMesh(1);
  const must = (command: Command, thenMs = 20_000): void => {
    expect(world.tell(command)).toBe('');
    runFor(world.mesh, thenMs);
  };
  const deploy = (...services: ServiceSpec[]) =>
    must(deploying('shop', services, { prune: true, confirm: 'all' }));
  const stored = () => world.held('shop_web')!.spec;
  const shown = () => swarmService(world.state(), world.held('shop_web')!);
  const ofDocker = (given = shown().PreviousSpec!, isRollback = true): Command => {
    const { id, version } = world.held('shop_web')!;
    return { command: 'deploy', stack: null, services: [given], edit: { id, version, isRollback } };
  };
  must(STAFF, 0);
  return { ...world, must, deploy, stored, shown, ofDocker };
}

const web = (Image: string, Labels = {}, rest = {}) => spec('shop_web', { Image }, { Labels, ...rest });

const labels = {
  'shoal.proxy-options': fc.constant('sticky'),
  'shoal.rebalance': fc.constantFrom('true', 'false'),
  'shoal.default-port': fc.constantFrom('80', '3000'),
  'shoal.depends-on': fc.constant('shop_db:service_started'),
  team: fc.constantFrom('red', 'blue'),
};
const drawnFile = fc.record({
  labels: fc.record(labels, { requiredKeys: [] }),
  ports: fc.subarray([5001, 5002]),
  UpdateConfig: fc.constantFrom(undefined, { Parallelism: 2 }, { FailureAction: 'rollback' }),
  replicas: fc.integer({ min: 1, max: 2 }),
  access: fc.constantFrom('public', 'staff'),
});
type Drawn = typeof drawnFile extends fc.Arbitrary<infer T> ? T : never;

function fileOf(image: string, host: string, release: Drawn, kept: Drawn): ServiceSpec[] {
  const Labels = { ...release.labels, 'shoal.host': host, 'shoal.access': kept.access };
  const Ports = release.ports.map((port) => ({ TargetPort: port, PublishedPort: port, Protocol: 'udp' }));
  const Mode = { Replicated: { Replicas: kept.replicas } };
  const { UpdateConfig } = release;
  return [
    web(image, Labels, { Mode, EndpointSpec: { Ports }, ...(UpdateConfig && { UpdateConfig }) }),
    spec('shop_db'),
  ];
}

describe.each(SEEDS)('with seed %i', (seed) => {
  it.each([
    ['a stack', OF_STACK, 'web:2', 1],
    ['only settings', OF_STACK, 'web:1', 1],
    ['a repeated failure', OF_STACK, 'web:fail-1', 2],
    ['a service', OF_WEB, 'web:2', 1],
    ["Docker's client", null, 'web:2', 1],
    ['two versions', { ...OF_WEB, to: 1 }, 'web:2', 1],
  ])('the rollback of %s equals a deploy of the earlier file', async (what, rollback, image, tries) => {
    const [earlier, later] = await draw(fc.tuple(drawnFile, drawnFile), seed * 100 + what.length);
    const { deploy, must, stored, state, ofDocker } = shop();
    deploy(...fileOf('web:1', 'a.test', earlier, { ...earlier, access: 'public' }));
    must({ command: 'storeStackFile', stack: 'shop', text: 'earlier' }, 0);
    for (let at = 0; at < tries; at++) deploy(...fileOf(image, 'b.test', later, later));
    must({ command: 'storeStackFile', stack: 'shop', text: 'later' }, 0);
    if (rollback && 'to' in rollback) deploy(...fileOf('web:3', 'c.test', later, later));
    must(rollback ?? ofDocker());
    if (rollback === OF_STACK) {
      const again = copyState(state());
      again.gossip.outbox.clear();
      executeCommand(again, OF_STACK as never);
      expect([again.gossip.outbox.size, stackComposeFile(again, 'shop').text]).toEqual([0, 'earlier']);
    }
    const returned = stored();
    deploy(...fileOf('web:1', 'a.test', earlier, later));
    expect(describeSpecChanges(returned, stored())).toEqual([]);
  });
});

it("a service's rollback does not undo its stack's, but undoes its own", () => {
  const { deploy, must, tell, stored } = shop();
  for (const team of ['good', 'bad']) deploy(web(`web:${team}`, { team }));
  must(OF_STACK);
  expect(tell(OF_WEB)).toContain('--to 2');
  const teams = [{ ...OF_WEB, to: 2 }, OF_WEB, OF_WEB].map((command) => {
    must(command);
    return stored().Labels?.['team'];
  });
  expect(teams).toEqual(['bad', 'good', 'bad']);
});

it("Docker's rollback toggles to PreviousSpec, and undoes an edit but no rollback of the stack", () => {
  const { deploy, must, tell, stored, shown, ofDocker } = shop();
  for (const team of ['good', 'bad']) deploy(web(`web:${team}`, { team }));
  for (const team of ['good', 'bad']) {
    const { PreviousSpec } = shown();
    must(ofDocker());
    expect(shown().Spec).toEqual(PreviousSpec);
    expect([stored().Labels?.['team'], shown().UpdateStatus?.State]).toEqual([team, 'rollback_completed']);
  }
  const before = stored();
  must(ofDocker({ ...before, Mode: { Replicated: { Replicas: 3 } } }, false));
  must(ofDocker());
  expect(stored().Mode).toEqual(before.Mode);
  deploy(web('web:worse'));
  must(OF_STACK);
  expect(tell(ofDocker())).toContain('--to');
});

it("Docker's rollback gives a returning volume its home at once, and stores the client's login", () => {
  const { deploy, state, ofDocker } = shop();
  const Mounts = [{ Type: 'volume', Source: 'shop_data', Target: '/data' }];
  deploy(spec('shop_web', { Image: 'web:1', Mounts }, { Mode: { Replicated: { Replicas: 0 } } }));
  deploy(web('web:2', {}, { Mode: { Replicated: { Replicas: 1 } } }));
  const after = copyState(state());
  expect(volumeHome(after, 'shop_data')).toBeNull();
  const files = [{ kind: 'login', name: 'registry.test', bytes: Buffer.from('{}'), isFolder: false }];
  expect(executeCommand(after, { ...ofDocker(), files } as never)).toMatchObject([{ result: 'updated' }]);
  expect.soft(volumeHome(after, 'shop_data')).toBe(after.self);
  expect(newestFileVersion(after.table, 'login', 'registry.test')).toBeDefined();
});

it('a service that had finished runs again only if the rollback names it', () => {
  const { deploy, must, stored, mesh } = shop();
  deploy(web('import:ok-1', { 'shoal.finishes': 'true' }));
  deploy(web('import:ok-2'));
  must(OF_STACK, 60_000);
  const before = starts(mesh);
  runFor(mesh, 120_000);
  expect([stored().TaskTemplate.ContainerSpec.Image, starts(mesh)]).toEqual(['import:ok-2', before]);
  must(OF_WEB);
  expect([stored().TaskTemplate.ContainerSpec.Image, starts(mesh)]).toEqual(['import:ok-1', before + 1]);
});

describe.each([OF_STACK, OF_WEB, null])('%j', (rollback) => {
  it.each([
    ['was private', 'staff', []],
    ['is taken', 'public', [spec('shop_new', {}, { Labels: { 'shoal.host': 'a.test' } })]],
  ])('goes on without a pruned dependency, and a domain that %s', (_why, access, added) => {
    const { deploy, must, stored, ofDocker } = shop();
    const dependency = { 'shoal.depends-on': 'shop_db:service_started' };
    deploy(web('web:1', { 'shoal.host': 'a.test', 'shoal.access': access, ...dependency }), spec('shop_db'));
    deploy(web('web:2', { 'shoal.host': 'b.test', 'shoal.access': 'public' }), ...added);
    const before = stored();
    must(rollback ?? ofDocker());
    // The rollback of a stack takes a domain back from a service that its deploy has created.
    const returned = rollback === OF_STACK && added.length > 0 ? ['label shoal.host'] : [];
    expect(describeSpecChanges(before, stored())).toEqual(['image web:2 -> web:1', ...returned]);
  });
});
