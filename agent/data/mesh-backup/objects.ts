/** Finds out which objects of a backup the mesh lacks, whatever their type. Pure. */

import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import { meshUserType } from '../../../protocol/model/objects/types/user.ts';
import { type RestoreChange, type RestorePolicy, restoreAction } from './change.ts';
import type { ParsedStateBackup } from './request.ts';

export const planObjectRestore = (
  { objects = [] }: ParsedStateBackup,
  at: number,
  held: Pick<StateBackup, 'objects'>,
  policy: RestorePolicy,
): RestoreChange => {
  const { type, name, content, stamp } = objects[at]!;
  const change = { type: 'object' as const, name: `${type} ${name}`, at, differs: [], detail: null };
  const now = held.objects?.find((one) => one.type === type && one.name === name);
  // Users are restored only on request: a backup from before a break-in has the leaked key.
  if (
    type === meshUserType.type &&
    !policy.users &&
    now?.content !== content &&
    (!now || restoreAction(['content'], stamp, now.stamp, policy) === 'update')
  )
    return {
      ...change,
      action: 'impossible',
      detail: "add --users to restore this user, unless the user's keys have leaked",
    };
  if (!now && content !== null) return { ...change, action: 'create' };
  if (!now)
    return { ...change, action: 'impossible', detail: 'the backup was made without --keys: set it again' };
  const differs = content === null || now.content === content ? [] : ['content'];
  return { ...change, action: restoreAction(differs, stamp, now.stamp, policy), differs };
};
