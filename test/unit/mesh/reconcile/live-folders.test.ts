/** Who gets a project's path in place of its copy (rule D6). test/laws/project-paths.test.ts has the law. */

import { expect, it } from 'vitest';
import { CLONE_OF_LABEL, ONE_OFF_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { directMountStatus } from '../../../../protocol/control/commands/deploy/live-folders.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { directMountPathOf } from '../../../../protocol/model/objects/files/live-path.ts';
import { allFileVersions } from '../../../../protocol/model/objects/files/versions.ts';
import { beginCommandWrites, writeGroup } from '../../../../protocol/model/services/write.ts';
import { addHost, runFor } from '../../../../sim/mesh/mesh.ts';
import { CI, deploying, spec } from '../users.ts';
import { CONFIGS, NAME, PATH, pathsMesh } from './project-paths.ts';

it.each([
  [1, ['new']],
  [2, ['new', 'first']],
])('of %i hosts, only the one with the path mounts it', (hosts, expected) => {
  const { order, release, change, seen, state } = pathsMesh(hosts);
  order(release('up'));
  change('edit', 'new');
  expect(seen()).toEqual(expected);
  // A private file turns the copy into a secret.
  const judged = directMountStatus(state(), { key: `secret ${NAME}`, path: PATH, inode: '8:1' });
  expect(judged).toMatchObject({ isLive: true, isSeenByAll: hosts === 1 });
});

it('a new host takes no replica while the path differs from its copy', () => {
  const { mesh, order, release, change, seen } = pathsMesh(1, 2);
  order(release('up'));
  change('edit', 'new');
  addHost(mesh);
  runFor(mesh, 600_000);
  expect(seen()).toEqual(['new', 'new']);
});

it.each([
  ['deploy', 'up', 'new'],
  ['up', 'deploy', 'first'],
] as const)('after %s, %s decides what a task sees, even with equal files', (first, last, expected) => {
  const { order, release, change, seen } = pathsMesh(1);
  order(release(first));
  order(release(last));
  change('edit', 'new');
  expect(seen()).toEqual([expected]);
});

it('the first origin of a service replaces no container', () => {
  const { order, release, names } = pathsMesh(1);
  order(release('laptop'));
  const before = names();
  for (const way of ['up', 'up', 'deploy', 'deploy'] as const) order(release(way));
  expect(names()).toEqual(before);
});

it('equal files replace no container if the same command or another machine sends them', () => {
  const { order, release, names } = pathsMesh(1);
  order(release('up'));
  const before = names();
  for (const way of ['up', 'laptop', 'up'] as const) order(release(way));
  expect(names()).toEqual(before);
});

it('equal files replace the containers if the file was replaced, or the project has moved', () => {
  const { order, release, change, seen, names } = pathsMesh(1, 1, false);
  order(release('up'));
  change('replace', 'first');
  order(release('up'));
  change('edit', 'new');
  expect(seen()).toEqual(['new']);
  const before = names();
  order(release('up', 'first', 'shop_web', '/srv/new'));
  expect(names()).not.toEqual(before);
});

it('a deploy of one service leaves the mount of another', () => {
  const { order, release, change, seen } = pathsMesh(1);
  order(release('up'));
  change('edit', 'second');
  order(release('up', 'second', 'shop_other'));
  change('edit', 'third');
  expect(seen()).toEqual(['third', 'third']);
});

it('a rollback replaces the old container that a failed update has left running', () => {
  const { order, release, change, seen } = pathsMesh(1);
  order(release('up'));
  change('edit', 'bad');
  const services = [
    spec('shop_web', { Configs: CONFIGS, Image: 'web:fail-1' }, { UpdateConfig: { FailureAction: 'pause' } }),
  ];
  order(deploying('shop', services, { ...release('up'), services, monitorMs: 10_000 }));
  expect(seen()).toContain('bad');
  order({ command: 'rollback', service: 'shop_web' });
  expect(seen()).toEqual(['first']);
});

it('an undo replaces the old container, which sees the edits of the failed release', () => {
  const { order, release, change, seen } = pathsMesh(1);
  order(release('up'));
  change('edit', 'bad');
  const services = [spec('shop_web', { Configs: CONFIGS, Image: 'web:fail-1' })];
  order(deploying('shop', services, { ...release('up'), services, monitorMs: 10_000 }));
  expect(seen()).toEqual(['first']);
});

it('a deploy says when it ends a mount', () => {
  const { order, release, state } = pathsMesh(1);
  order(release('up'));
  for (const way of ['up', 'deploy', 'laptop'] as const) {
    const answer = JSON.stringify(executeCommand(copyState(state()), release(way) as never));
    expect(answer.includes('"live-folder"')).toBe(way !== 'up');
  }
});

it('a one-off command gets the path of its service', () => {
  const { order, release, state, held } = pathsMesh(1);
  order(release('up'));
  const run = {
    ...held('shop_web')!,
    id: 'run',
    spec: spec('run', {}, { Labels: { [ONE_OFF_LABEL]: 'x' } }),
  };
  expect(directMountPathOf(state(), run, allFileVersions(state().table)[0]!.id)).toBe(PATH);
});

it('a folder that 0.5 has mounted stays so, except in a clone', () => {
  const { order, release, state, held } = pathsMesh(1);
  order(release('laptop'));
  const old = copyState(state());
  const { id, ...about } = allFileVersions(old.table)[0]!;
  beginCommandWrites(old);
  writeGroup(old, id, 'File', { ...about, origin: { host: old.self, path: PATH, inode: '1' } });
  const web = held('shop_web')!;
  expect(directMountPathOf(old, web, id)).toBe(PATH);
  const cloned = spec('copy_web', {
    ...web.spec.TaskTemplate.ContainerSpec,
    Labels: { [CLONE_OF_LABEL]: 'copy' },
  });
  expect(directMountPathOf(old, { ...web, spec: cloned }, id)).toBeUndefined();
});

it('a deployer cannot choose a path, but can deploy after an admin has', () => {
  const { order, release, change, seen } = pathsMesh(1);
  order(release('up'));
  order(release('up', 'from ci'), CI);
  change('edit', 'new');
  expect(seen()).toEqual(['from ci']);
});
