/** Keeps the compose file of a stack, for as long as it has services (rule C51). */

import type { Failure } from '../../../base/contract/errors.ts';
import { restrictedUser } from '../../../base/formats/rights.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { deleteObject, loadObject, saveObject } from '../../../model/objects/store.ts';
import { backedUpReleasesType } from '../../../model/objects/types/backed-up-releases.ts';
import { begunRestoreType } from '../../../model/objects/types/begun-restore.ts';
import { stackDeploysType } from '../../../model/objects/types/stack-deploys.ts';
import { composeFileType } from '../../../model/objects/types/stack-file.ts';
import { findStack, isFailure, stackServices } from '../../../model/services/find.ts';
import type { Service } from '../../../model/services/read.ts';
import { deploysToTakeBack, isTakenBack, stackDeploys } from '../../../views/queries/deploys.ts';
import { deployOfFile, stackComposeFile } from '../../../views/queries/stacks.ts';

/** Keeps the file that has worked last as well, if both fit into one row. */
function putFile(state: State, stack: string, text: string, deployer: string | undefined) {
  const services = stackServices(state, stack).flatMap(({ name, deferred }) =>
    deferred?.pruned ? [] : name,
  );
  const file = { text, deployer, stamp: state.meta.hlc, services, former: undefined, differing: undefined };
  const held = loadObject(state, composeFileType, stack);
  const deploy = held && deployOfFile(state, stack, held.stamp);
  const isLast = deploy?.id === stackDeploys(state, stack).at(-1)?.id;
  const isSkipped =
    isLast ||
    (deploy && isTakenBack(deploy)) ||
    deploysToTakeBack(state, stack).some(({ id }) => id === deploy?.id);
  const before = isSkipped ? held?.former : held;
  const former = before ? { ...before, former: undefined, differing: undefined } : undefined;
  const fault = saveObject(state, composeFileType, stack, { ...file, former });
  return fault && saveObject(state, composeFileType, stack, file);
}

export function storeComposeFile(
  state: State,
  { stack, text, user }: Extract<Command, { command: 'storeStackFile' }>,
): { notes: string[] } | Failure {
  const found = findStack(state, stack);
  if (isFailure(found)) return found;
  const held = stackComposeFile(state, stack);
  if (held.text === text && held.changed.length === 0) return { notes: [] };
  const fault = text !== null && putFile(state, stack, text, restrictedUser(user)?.name);
  if (text === null || fault) deleteObject(state, composeFileType, stack);
  const most = Math.floor(state.config.tunables.maxBodyBytes / 1024);
  return {
    notes: fault ? [`\`shoal stack config\` cannot show this file, since it is larger than ${most} KB`] : [],
  };
}

/** Removes the records of the stacks that lose their last service. */
export function removeStackRecords(state: State, removed: readonly Service[]): void {
  for (const stack of new Set(removed.flatMap((one) => one.stack ?? [])))
    if (stackServices(state, stack).every((one) => removed.includes(one)))
      for (const type of [stackDeploysType, composeFileType, backedUpReleasesType, begunRestoreType])
        deleteObject(state, type, stack);
}
