/** A stack that was removed does not start again beside its data (rules D6, D20). */

import { describe, expect, it } from 'vitest';
import type { Command } from '../../../../protocol/base/input.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { foldersMesh, hostsOf, mounting } from './system-folders.ts';

const REMOVALS: Command[] = [
  { command: 'removeStack', stack: 'wiki' },
  { command: 'removeServices', services: ['db'] },
];

function removed(old: string, removal = REMOVALS[0]!) {
  const folders = foldersMesh(2);
  const { mesh, disks, deploy, tell } = folders;
  const from = (path: string, written = './data', more = {}) =>
    deploy([mounting('db', [path])], { checkout: { [path]: written }, ...more }).refusal;
  disks.put(old, ['h1'], 'filled');
  expect(from(old)).toBe('');
  expect(tell(removal)).toBe('');
  runFor(mesh, 20_000);
  return { ...folders, from };
}

describe.each(REMOVALS)('after $command', (removal) => {
  it.each([
    ['/srv/ann/code/data', '/srv/bob/code/data', []],
    ['/srv/wiki/data', '/builds/17/data', ['h1']],
    ['/usr/local/src/code/data', '/srv/bob/other/data', ['h1', 'h2']],
  ])('the data in %s is not replaced by %s, which is empty on %j', (old, own, hosts) => {
    const { mesh, disks, from } = removed(old, removal);
    disks.put(own, hosts, 'empty');
    expect(from(own)).toMatch(`data is in ${old} on h1`);
    expect(hostsOf(mesh, 'db')).toEqual([]);
    expect(from(old, old)).toBe('');
    expect(hostsOf(mesh, 'db')).toEqual(['h1']);
  });
});

const [OLD, OWN] = ['/srv/ann/code/data', '/srv/bob/code/data'];

it.each([
  ['the same checkout', OLD, './data', 'filled', {}],
  ['a path in full', OWN, OWN, 'empty', {}],
  ['another folder of the project', '/srv/ann/code/fresh', './fresh', 'empty', {}],
  ['a project that was moved with its data', OWN, './data', 'filled', { confirm: 'all' }],
  ['another stack', OWN, './data', 'empty', { stack: 'preview' }],
  ['a stack that expires', OWN, './data', 'empty', { expiresMs: 3_600_000 }],
] as const)('accepts %s', (_, path, written, content, more) => {
  const { disks, from } = removed(OLD);
  disks.put(path, ['h1'], content);
  expect(from(path, written, more)).toBe('');
});

it('accepts a folder that an operator has chosen, and keeps to it after the next removal', () => {
  const { disks, from, tell } = removed(OLD);
  disks.put(OWN, ['h2'], 'filled');
  expect(from(OWN)).toContain(OLD);
  expect(tell({ command: 'useVolume', volume: OWN, host: 'h2', isThere: true })).toBe('');
  expect(from(OWN, './data', { confirm: 'all' })).toBe('');
  tell(REMOVALS[0]!);
  expect(from(OLD)).toContain(`data is in ${OWN} on h2`);
  expect(from(OWN)).toBe('');
});

it('accepts `./data` for a folder that the stack has got by its full path', () => {
  const { disks, from } = removed(OLD);
  disks.put(OWN, ['h1'], 'empty');
  expect([from(OWN, OWN), from(OWN)]).toEqual(['', '']);
});
