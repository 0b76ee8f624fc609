/** A change that a restore makes, and the rule that decides whether it is needed. */
import type { StateRestoreItem } from '../../../protocol/base/contract/restore.ts';
import { domainRuleType, keptRulesType } from '../../../protocol/model/objects/types/access.ts';

export interface RestoreChange extends Omit<StateRestoreItem, 'error' | 'waits'> {
  /** position in the backup's list of its type */
  at: number;
}

/** Returns the domain that a change attaches an access rule to, or null. */
export function accessRuleDomain({ type, name }: RestoreChange): string | null {
  const [kind, domain = ''] = name.split(' ');
  return type === 'object' && kind === domainRuleType.type ? domain : null;
}

/**
 * The kept rules of a backup come after its services. Those services are newer, and may have been made public
 * since their earlier removal (rule E22).
 */
export const followsServices = ({ type, name }: RestoreChange): boolean =>
  type === 'object' && name.startsWith(`${keptRulesType.type} `);

export interface RestorePolicy {
  /** false for the backup of another mesh, whose stamps cannot be compared */
  isSameMesh: boolean;
  overwrite: boolean;
  /** true: the users of the backup are admitted */
  users?: boolean;
}

/** A host that is in the mesh now. */
export interface CurrentHost {
  id: string;
  name: string;
}

/** Finds a host by its id. A host that has a new key is found by its name, if no other host has that name. */
export const findCurrentHost = (
  present: readonly CurrentHost[],
  { id, name }: CurrentHost,
): CurrentHost | undefined => {
  const namesakes = present.filter((host) => host.name === name);
  return present.find((host) => host.id === id) ?? (namesakes.length === 1 ? namesakes[0] : undefined);
};

export const restoreAction = (
  differs: readonly string[],
  stamp: number,
  heldStamp: number,
  { isSameMesh, overwrite }: RestorePolicy,
): 'same' | 'update' | 'newer' => {
  if (differs.length === 0) return 'same';
  const isOlder = heldStamp === 0 || (isSameMesh && heldStamp < stamp);
  return isOlder || overwrite ? 'update' : 'newer';
};
