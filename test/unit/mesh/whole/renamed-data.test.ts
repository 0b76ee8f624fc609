/** A rename is monitored like an update, and its notes never lead to an older copy (rules C28, C91, D20). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import { db, homeOf, image, mountedIn, said } from '../../../laws/switches.ts';
import { releaseMesh } from '../releases.ts';
import { behind, deployFile, order, overlayMesh, service, startedIn } from './stack.ts';

function checked(spec: ServiceSpec): ServiceSpec {
  spec.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'] };
  return spec;
}

const named = (name: string, tag: string, source: string) => checked(db(tag, source, { Name: `s_${name}` }));

/** Deploys with `--yes`. */
const notesOf = (mesh: Mesh, spec: ServiceSpec): string =>
  said(mesh, { command: 'deploy', stack: 's', prune: true, confirm: 'all', services: [spec] });

it.each([2_000, 5_000, 8_000])(
  'a rename with data fails if the new service crashes after %i ms',
  (exitMs) => {
    const mesh = releaseMesh(2, { image: (name) => (name === 'db:brief' ? { exitMs, exitCode: 1 } : {}) });
    deployFile(mesh, [named('db', 'good', 'data')]);
    expect(deployFile(mesh, [named('store', 'brief', 'data')])).toBe(false);
    runFor(mesh, 30_000);
    expect([startedIn(mesh), mountedIn(mesh)]).toEqual([['s_db'], ['data']]);
  },
);

it('a service without data keeps its port if its successor crashes after 8 s', () => {
  const listens = { ports: [80], afterMs: 500 };
  const mesh = overlayMesh({
    image: (name) => ({ listens, ...(name.includes('brief') && { exitMs: 8_000, exitCode: 1 }) }),
  });
  deployFile(mesh, [checked(service('web:good-80', 8080))]);
  expect(deployFile(mesh, [checked(service('site:brief-80', 8080))])).toBe(false);
  expect(behind(mesh, 8080)).toEqual(['web:good-80']);
});

it('a new service that replaces none is done once it is healthy', () => {
  const mesh = releaseMesh(2, {
    image: (name) => (name === 'web:brief' ? { exitMs: 8_000, exitCode: 1 } : {}),
  });
  deployFile(mesh, [named('db', 'good', 'data')]);
  expect(deployFile(mesh, [named('db', 'good', 'data'), checked(service('web:brief'))])).toBe(true);
});

/** The service `db` runs on the first of two copies. */
function withCopy(old: string, copy: string): Mesh {
  const mesh = releaseMesh(2, { image });
  deployFile(mesh, [named('db', 'good', old)]);
  homeOf(mesh, old).engine.volumes.set(copy, 0);
  return mesh;
}

/** Each story ends with a working service, and returns the copy that it writes. */
const STORIES: Record<string, (mesh: Mesh, old: string, copy: string) => string> = {
  'a rename to the copy': (mesh, _, copy) => {
    notesOf(mesh, named('store', 'good', copy));
    return copy;
  },
  'a failed rename and its rollback': (mesh, old, copy) => {
    notesOf(mesh, named('store', 'crashes', copy));
    order(mesh, { command: 'rollbackStack', stack: 's', force: true });
    runFor(mesh, 30_000);
    return old;
  },
  'a failed rename and the previous file': (mesh, old, copy) => {
    notesOf(mesh, named('store', 'crashes', copy));
    expect(notesOf(mesh, named('db', 'good', old))).not.toContain('to keep the data');
    return old;
  },
};

const COPIES = [
  ['old', 'new'],
  ['/srv/old', '/srv/new'],
] as const;
const CASES = Object.keys(STORIES).flatMap((story) => COPIES.map((copies) => [story, ...copies] as const));

it.each(CASES)('after %s, a rename that keeps %s or %s gets no advice to change it', (story, old, copy) => {
  const mesh = withCopy(old, copy);
  const live = STORIES[story]!(mesh, old, copy);
  expect(mountedIn(mesh)).toEqual([live]);
  expect(notesOf(mesh, named('third', 'good', live))).not.toContain('to keep the data');
  expect(mountedIn(mesh)).toEqual([live]);
});

it.each(CASES)('after %s, a rename to the other of %s and %s names the live one', (story, old, copy) => {
  const mesh = withCopy(old, copy);
  const live = STORIES[story]!(mesh, old, copy);
  const notes = notesOf(mesh, named('third', 'good', live === old ? copy : old));
  expect(notes).toMatch(new RegExp(`(last wrote its data in|lacks the later writes to) ${live}`));
});

it.each(COPIES)('after a failed rename that kept %s, a rename to %s names the live copy', (old, copy) => {
  const mesh = withCopy(old, copy);
  notesOf(mesh, named('store', 'crashes', old));
  expect(notesOf(mesh, named('third', 'good', copy))).toContain(`last wrote its data in ${old}`);
});

it('the second try of a rename to an older copy names the live one', () => {
  const mesh = withCopy('old', 'new');
  expect(deployFile(mesh, [named('store', 'missing', 'new')], { confirm: 'all' })).toBe(false);
  runFor(mesh, 30_000);
  expect(notesOf(mesh, named('store', 'good', 'new'))).toContain('last wrote its data in old');
});
