/** A change that a restore makes, and the rule that decides whether it is needed. */
import type { FileKind } from '../../protocol/contract/files.ts';

/**
 * create: missing in the mesh · update: older in the mesh, or to be overwritten · same · newer: changed after the backup,
 * so it stays · impossible: `detail` has the reason
 */
export interface Change {
  type: 'service' | 'host' | 'volume' | 'network' | 'object' | FileKind;
  name: string;
  action: 'create' | 'update' | 'same' | 'newer' | 'impossible';
  /** differing keys of the specification, labels and availability of a host, or the host of a volume */
  differs: string[];
  detail: string | null;
  /** position in the backup's list of its type */
  at: number;
  /** the host's id in this mesh; for a volume, the id of the host that has its data */
  host?: string;
}

export interface Policy {
  /** false for the backup of another mesh, whose stamps cannot be compared */
  isSameMesh: boolean;
  overwrite: boolean;
}

/** A host that is in the mesh now. */
export interface Present {
  id: string;
  name: string;
}

/** Finds a host by its id. A host that has a new key is found by its name, if no other host has that name. */
export const findPresent = (present: readonly Present[], { id, name }: Present): Present | undefined => {
  const namesakes = present.filter((host) => host.name === name);
  return present.find((host) => host.id === id) ?? (namesakes.length === 1 ? namesakes[0] : undefined);
};

export const verdict = (
  differs: readonly string[],
  stamp: number,
  heldStamp: number,
  { isSameMesh, overwrite }: Policy,
): 'same' | 'update' | 'newer' => {
  if (differs.length === 0) return 'same';
  const isOlder = heldStamp === 0 || (isSameMesh && heldStamp < stamp);
  return isOlder || overwrite ? 'update' : 'newer';
};
