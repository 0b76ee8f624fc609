/** A host mounts a project's folder in place of its copy (rule D6). */

import { expect, it } from 'vitest';
import { CLONE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { copyOf } from '../../../../protocol/control/commands/copy-state.ts';
import { judgeFolders } from '../../../../protocol/control/commands/deploy/live-folders.ts';
import { carryOut } from '../../../../protocol/control/commands/execute.ts';
import { packFolder } from '../../../../protocol/model/files/folder.ts';
import { usesOf } from '../../../../protocol/model/files/uses.ts';
import { livePathOf } from '../../../../protocol/model/objects/files/live-path.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { CI, deploying, spec, usersMesh } from '../users.ts';

const name = 'shop_public';
const key = `config ${name}`;
const path = '/srv/shop/public';
const INODE = '1:20:300';

function release(file: string, from?: string, inode = INODE) {
  const Configs = [{ ConfigName: name, File: { Name: '/public' } }];
  const bytes = packFolder([{ path: file, mode: 0o644, content: new Uint8Array() }]);
  return deploying('shop', [spec('shop_web', { Configs }, { Mode: { Global: {} } })], {
    files: [{ kind: 'config', name, bytes, isFolder: true }],
    liveFolders: from && [{ key, path: from, inode }],
  });
}

function shop(hosts: number) {
  const { mesh, tell, state, held } = usersMesh(hosts);
  const version = () => usesOf(held('shop_web')!.spec)[0]!.id;
  return {
    state,
    version,
    deploy(...given: Parameters<typeof tell>): void {
      expect(tell(...given)).toBe('');
      runFor(mesh, 20_000);
    },
    mounted: (index = 1) => livePathOf(state(index), held('shop_web', index)!, version()),
    judged: (from = path) => judgeFolders(state(), [{ key, path: from, inode: INODE }]),
    answerTo: (command: object) => JSON.stringify(carryOut(copyOf(state()), command as never)),
  };
}

it('only a single host without SELinux offers to mount a new folder', () => {
  expect(shop(2).judged()).toEqual([]);
  const { judged, state } = shop(1);
  expect(judged()).toMatchObject([{ isLive: false, isSeenByAll: false }]);
  state().local.engine = { ...state().local.engine!, hasSelinux: true };
  expect(judged()).toEqual([]);
});

it('other hosts use the copy, and a deploy says so', () => {
  const { deploy, mounted, judged, answerTo } = shop(2);
  deploy(release('a', path));
  expect([mounted(1), mounted(2)]).toEqual([path, undefined]);
  expect(judged()).toMatchObject([{ isLive: true, isSeenByAll: false }]);
  expect(answerTo(release('a', path))).toContain('those on other hosts need a deploy');
});

it('the mount follows the project to another path, although its files are the same', () => {
  const { deploy, mounted, judged } = shop(1);
  deploy(release('a', path));
  expect(judged()).toMatchObject([{ isSeenByAll: true }]);
  expect(judged('/srv/new')).toMatchObject([{ isLive: false, isSeenByAll: false }]);
  deploy(release('a', '/srv/new'));
  expect(mounted()).toBe('/srv/new');
});

it('a folder that was deleted and made again gets new containers, but one on a renumbered disk does not', () => {
  const { deploy, version } = shop(1);
  deploy(release('a', path));
  const before = version();
  deploy(release('a', path, '2:20:300'));
  expect(version()).toBe(before);
  deploy(release('a', path, '1:21:400'));
  expect(version()).not.toBe(before);
});

it('a clone gets the copy', () => {
  const { deploy, state, version } = shop(1);
  deploy(release('a', path));
  const [web] = state().services.values();
  const clone = { ...web!, spec: spec('copy_web', { Labels: { [CLONE_LABEL]: 'copy' } }) };
  expect(livePathOf(state(), clone, version())).toBeUndefined();
});

it('a folder stays live when a private file turns its copy into a secret', () => {
  const { deploy, state } = shop(1);
  deploy(release('a', path));
  expect(judgeFolders(state(), [{ key: `secret ${name}`, path, inode: INODE }])).toMatchObject([
    { isLive: true },
  ]);
});

it('a deployed copy stays one', () => {
  const { deploy, judged } = shop(1);
  deploy(release('a'));
  expect(judged()).toEqual([]);
});

it('equal files from another machine replace no container', () => {
  const { deploy, version } = shop(1);
  deploy(release('a', path));
  const before = version();
  deploy(release('a'));
  expect(version()).toBe(before);
});

it('other files from another machine replace the mount by a copy, with a note', () => {
  const { deploy, mounted, answerTo, judged } = shop(1);
  deploy(release('a', path));
  expect(answerTo(release('b', path))).not.toContain(path);
  expect(answerTo(release('b'))).toContain(`no longer see changes to ${path}`);
  expect(answerTo(release('a'))).toContain(`still mount ${path}`);
  deploy(release('b'));
  expect(mounted()).toBeUndefined();
  expect(judged()).toMatchObject([{ isLive: true, isSeenByAll: false }]);
});

it('a rollback says that it leaves the files', () => {
  const { deploy, answerTo } = shop(1);
  deploy(release('a', path));
  deploy(release('b', path));
  expect(answerTo({ command: 'rollback', service: 'shop_web' })).toContain('does not restore its files');
});

it('a deployer cannot choose a folder', () => {
  const { deploy, mounted } = shop(1);
  deploy(release('a', path), CI);
  expect(mounted()).toBeUndefined();
});
