/** Finds out which networks of a backup the mesh lacks. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { Backup } from '../../../protocol/base/contract/api.ts';
import type { RestoreChange } from './change.ts';
import type { StoredBackup } from './request.ts';

export const planNetworkRestore = (
  { networks = [] }: StoredBackup,
  at: number,
  held: Pick<Backup, 'networks'>,
): RestoreChange => {
  const network = networks[at]!;
  const change = { type: 'network' as const, name: network.name, at, differs: [], detail: null };
  const now = held.networks?.find(({ name }) => name === network.name);
  if (!now) return { ...change, action: 'create' };
  if (isDeepStrictEqual(now, network)) return { ...change, action: 'same' };
  const detail =
    'this network already exists with different settings: remove it with `docker network rm`, and restore again';
  return { ...change, action: 'impossible', detail };
};
