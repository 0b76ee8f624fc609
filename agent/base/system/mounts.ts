/**
 * Tells which file system a path is on. Reading the mount tables never waits for a file server, unlike
 * accessing the path.
 */

import { lstatSync, readFileSync, readlinkSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { resolve } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isNetworkFileSystem, isPathWithin } from '../../../protocol/base/formats/folder.ts';
import { settledWithin } from '../waiting.ts';

export interface MountEntry {
  point: string;
  type: string;
}

/** Reads a table in the form of fstab, in which `\040` stands for a space. */
export const parseMountTable = (table: string): MountEntry[] =>
  table.split('\n').flatMap((line) => {
    const [source = '#', point = '', type = ''] = line.trim().split(/\s+/);
    if (source.startsWith('#') || !point.startsWith('/')) return [];
    const plain = point.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)));
    return { point: plain.replace(/(?<=.)\/+$/, ''), type };
  });

const read = (file: string): MountEntry[] => parseMountTable(tryOr('', () => readFileSync(file, 'utf8')));

/** The type `autofs` stands for a file system that is mounted on demand, and is not mounted now. */
export const readActiveMounts = (): MountEntry[] => read('/proc/self/mounts');

export const readFstabMounts = (): MountEntry[] => read('/etc/fstab');

/**
 * Returns the mount that a path without symbolic links lies on. A later mount hides the earlier ones at and
 * below its point.
 */
export const mountContaining = (path: string, mounts = readActiveMounts()): MountEntry =>
  mounts.reduce<MountEntry>(
    (found, mount) =>
      isPathWithin(path, mount.point) && (mount.point !== '/' || found.point === '/') ? mount : found,
    { point: '/', type: 'an unknown file system' },
  );

const ANSWER_MS = 1_500;
/**
 * Most pending checks. Each check of a hung server blocks one of Node's four IO threads, which the agent
 * needs to store rows.
 */
const MAX_QUESTIONS = 2;
const MAX_LINKS = 40;
/** by mount point; the answer stays false for as long as the server has not answered */
const questions = new Map<string, Promise<boolean>>();

/**
 * Returns the network mount that the path leads to, also through symbolic links, without contacting its
 * server.
 */
function serverOf(path: string, mounts: MountEntry[], links = 0): MountEntry | null {
  const names = path.split('/').filter(Boolean);
  for (let length = 1; length <= names.length && links < MAX_LINKS; length++) {
    const place = `/${names.slice(0, length).join('/')}`;
    const { type } = mountContaining(place, mounts);
    if (type === 'autofs' || isNetworkFileSystem(type)) return mountContaining(path, mounts);
    const target = tryOr(null, () => (lstatSync(place).isSymbolicLink() ? readlinkSync(place) : null));
    if (target !== null)
      return serverOf(resolve(place, '..', target, ...names.slice(length)), mounts, links + 1);
  }
  return null;
}

/**
 * False if the path is on a file server that does not answer. Call this first: accessing such a path would
 * block the agent.
 */
export async function isMountResponsive(path: string, mounts = readActiveMounts()): Promise<boolean> {
  const point = serverOf(path, mounts)?.point;
  if (point === undefined) return true;
  while (!questions.has(point) && questions.size >= MAX_QUESTIONS)
    if (!(await Promise.all(questions.values())).includes(true)) return false;
  if (!questions.has(point)) {
    const asked = statfs(point)
      .catch(() => null)
      .finally(() => questions.delete(point));
    questions.set(point, settledWithin(asked, ANSWER_MS));
  }
  return questions.get(point)!;
}
