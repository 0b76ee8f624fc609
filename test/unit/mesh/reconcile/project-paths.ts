/**
 * A stack whose read-only project path lies on the first host, with a model of that path and of the agent's
 * watch.
 */

import { expect } from 'vitest';
import { fileUses } from '../../../../protocol/model/files/uses.ts';
import { readFileContent } from '../../../../protocol/model/objects/files/content.ts';
import { allFileVersions } from '../../../../protocol/model/objects/files/versions.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { listRisks } from '../../../../protocol/views/risks/index.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { hostOf } from '../scenario.ts';
import { deploying, spec, usersMesh } from '../users.ts';

export const NAME = 'shop_public';
export const PATH = '/srv/shop/public';
export const CONFIGS = [{ ConfigName: NAME, File: { Name: '/public' } }];

type Way = 'up' | 'deploy' | 'laptop';

export function pathsMesh(hosts: number, Replicas = hosts, isFolder = true) {
  const { mesh, tell, state, held } = usersMesh(hosts);
  const first = hostOf(mesh, 1);
  /** A container keeps the inode that it has mounted. */
  const contents = new Map([['1', 'first']]);
  const inodeNow = () => first.engine.inodes.get(PATH) ?? null;
  const onDisk = () => contents.get(inodeNow() ?? '');
  const stored = (id: string) => Buffer.from(readFileContent(state(), id)?.bytes ?? []).toString();
  const containers = () =>
    mesh.hosts
      .flatMap(({ engine }) => [...engine.containers.values()])
      .filter(({ seen }) => seen.state === 'running');
  first.engine.inodes.set(PATH, '1');

  function settle(): void {
    const differsFrom = allFileVersions(state().table).flatMap(({ id }) =>
      stored(id) === onDisk() ? [] : id,
    );
    first.agent?.loop.post({ kind: 'paths', looks: [{ path: PATH, inode: inodeNow(), differsFrom }] });
    runFor(mesh, 60_000);
  }
  function release(way: Way, text = onDisk() ?? '', service = 'shop_web', path = PATH) {
    const named = [{ key: `config ${NAME}`, path, inode: `8:${inodeNow()}` }];
    return deploying('shop', [spec(service, { Configs: CONFIGS }, { Mode: { Replicated: { Replicas } } })], {
      files: [{ kind: 'config', name: NAME, bytes: new TextEncoder().encode(text), isFolder }],
      liveFolders: way === 'up' ? named : [],
      copiedPaths: way === 'deploy' ? named : [],
      monitorMs: 0,
    });
  }
  function change(how: 'edit' | 'replace' | 'delete', text = ''): void {
    const before = inodeNow();
    if (before && isFolder) contents.set(before, 'empty');
    const inode = (how === 'edit' && before) || String(contents.size + 1);
    contents.set(inode, text);
    first.engine.inodes.set(PATH, how === 'delete' ? null : inode);
    settle();
  }
  return {
    mesh,
    state,
    held,
    release,
    change,
    onDisk,
    order(...given: Parameters<typeof tell>): void {
      expect(tell(...given)).toBe('');
      settle();
    },
    names: () => containers().map(({ seen }) => seen.name),
    seen: () =>
      containers().map(
        ({ plan, seen }) => contents.get(seen.livePaths?.[0]?.inode ?? '') ?? stored(plan.files![0]!.version),
      ),
    released: () => stored(fileUses(held('shop_web')!.spec)[0]!.id),
    /** What the last host's status says about outdated files. */
    told: () => [
      ...listProblems(state(hosts)).flatMap(({ kind }) => (kind === 'outdated-files' ? 'problem' : [])),
      ...listRisks(state(hosts)).flatMap(({ kind }) => (kind === 'outdated-copy' ? 'risk' : [])),
    ],
  };
}
