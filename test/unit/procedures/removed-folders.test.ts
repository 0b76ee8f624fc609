/**
 * After a removal, a deploy is refused if and only if a relative path would start empty while the folder that
 * it meant before still has files (rules D6, D20). The oracle reads the disks.
 */

import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { draw, SEEDS } from '../../laws/projects.ts';
import { mounting } from '../mesh/control/system-folders.ts';
import { newMesh } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';

fakeMachine();

const [OLD, NEW] = ['/srv/ann/code', '/builds/17'];

/** Each changes the disk while the stack is removed, and returns the checkout of the next deploy. */
const MEANWHILE = {
  'nothing happens': () => OLD,
  'the project is checked out elsewhere': () => NEW,
  'the project is moved': (onDisk) => {
    mkdirSync(dirname(onDisk(NEW)), { recursive: true });
    renameSync(onDisk(OLD), onDisk(NEW));
    return NEW;
  },
  'the checkout is deleted': (onDisk) => {
    rmSync(onDisk(OLD), { recursive: true });
    return NEW;
  },
} satisfies Record<string, (onDisk: (path: string) => string) => string>;

/** The paths end alike. */
const project = fc.record({
  others: fc.shuffledSubarray(['./db/data', './cache/data', '/mnt/big/data'], { minLength: 1 }),
  isOneService: fc.boolean(),
  emptyAt: fc.nat(2),
});

const CASES = SEEDS.flatMap((seed) =>
  Object.keys(MEANWHILE).map((what, at) => [what as keyof typeof MEANWHILE, seed * 4 + at] as const),
);

it.each(CASES)('a removed stack finds its data after %s: seed %i', async (what, seed) => {
  const { others, isOneService, emptyAt } = await draw(project, seed);
  const written = ['./data', ...others];
  const { bed, order, running } = await newMesh(1);
  const onDisk = (path: string): string => folderOf(bed.machines.get('h1')!.docker, path);
  const hasFiles = (path: string): boolean =>
    existsSync(onDisk(path)) && readdirSync(onDisk(path)).length > 0;
  const pathIn = (folder: string, one: string): string => (one.startsWith('/') ? one : join(folder, one));
  function deploy(folder: string, words: string[]): Promise<string> {
    const paths = words.map((one) => pathIn(folder, one));
    const services = isOneService
      ? [mounting('s', paths)]
      : paths.map((one, at) => mounting(`s${at}`, [one]));
    const own = words.filter((one) => pathIn(folder, one).startsWith(folder));
    const checkout = Object.fromEntries(own.map((one) => [pathIn(folder, one), one]));
    return order('POST /deploy', { stack: 'wiki', services, checkout }).then(() => '', String);
  }
  expect(await deploy(OLD, written)).toBe('');
  const tasks = running().length;
  for (const [at, one] of written.entries()) {
    mkdirSync(onDisk(pathIn(OLD, one)), { recursive: true });
    if (at !== emptyAt) writeFiles(onDisk(pathIn(OLD, one)), { rows: one });
  }
  await order('DELETE /stacks/:stack', undefined, { stack: 'wiki' });

  const folder = MEANWHILE[what](onDisk);
  const lost = written.filter((one) => hasFiles(pathIn(OLD, one)) && !hasFiles(pathIn(folder, one)));
  const refusal = await deploy(folder, written);
  expect(refusal !== '', refusal).toBe(lost.length > 0);
  for (const [, old, one] of refusal.matchAll(/data is in (\S+) on h1, but (\S+)/g))
    expect([old, lost.includes(one!)]).toEqual([pathIn(OLD, one!), true]);
  const advised = written.map((one) => (lost.includes(one) ? pathIn(OLD, one) : one));
  if (refusal) expect(await deploy(folder, advised)).toBe('');
  expect(running()).toHaveLength(tasks);
});
