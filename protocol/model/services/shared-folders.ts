/**
 * The folders that all hosts share. They stand in labels of the service, so that the declaration replaces no
 * container (rule D26).
 */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { HostRequirement } from '../../base/engine.ts';
import { tryOr } from '../../base/failures/try-or.ts';
import { cleanPath, isBindPath } from '../../base/formats/folder.ts';
import { SHARED_FOLDERS_LABEL, SHARED_MOUNT_POINTS_LABEL } from '../../base/formats/labels.ts';

const isPath = (value: unknown): value is string =>
  typeof value === 'string' && isBindPath(value) && value.length <= 2_000;

/** Null if the label is no list of paths. */
export function readPathListLabel(label: string | undefined): string[] | null {
  const read: unknown = label === undefined ? [] : tryOr(null, () => JSON.parse(label));
  return Array.isArray(read) && read.every(isPath) ? read.map(cleanPath) : null;
}

export const readSharedFolders = ({ Labels }: Pick<ServiceSpec, 'Labels'>): string[] | null =>
  readPathListLabel(Labels?.[SHARED_FOLDERS_LABEL]);

export const sharedFoldersOf = (spec: Pick<ServiceSpec, 'Labels'>): string[] => readSharedFolders(spec) ?? [];

/** Returns the point at which hosts mount a shared folder; `/` if no deploy has seen one. */
export function sharedMountPointOf({ Labels }: Pick<ServiceSpec, 'Labels'>, path: string): string {
  const point: unknown = tryOr(null, () => JSON.parse(Labels?.[SHARED_MOUNT_POINTS_LABEL] ?? '{}')[path]);
  return isPath(point) ? point : '/';
}

/** A clean path has no `//`, so that separates the folder from its mount point. */
export const sharedMountRequirement = (spec: ServiceSpec, path: string): HostRequirement =>
  `mount:${path}/${sharedMountPointOf(spec, path)}`;

export function parseMountRequirement(name: string): { path: string; point: string } {
  const at = name.indexOf('//');
  return { path: name.slice(0, at), point: name.slice(at + 1) };
}
