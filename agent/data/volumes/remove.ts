/**
 * Decides whether copies of a volume may be deleted, and says what follows from their deletion (rule D20).
 */

import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { copyStaleSinceText, olderCopiesAdvice } from '../../../protocol/model/volumes/advice.ts';
import { ApiError } from '../../base/api-error.ts';
import type { HostAnswer } from '../../between/calls/ask-hosts.ts';
import type { StoredVolume } from '../../drivers/engine/engine.ts';

type Copies = VolumeInfo['copies'];

/**
 * Throws before anything is deleted if a service uses the data, a host does not answer, or older data would
 * take the place of the present one. A volume that is missing on its host may be removed even while a service
 * names it. `asked`: the hosts of all copies.
 */
export function refuseUnsafeVolumeRemoval(
  state: State,
  volume: VolumeInfo,
  doomed: Copies,
  asked: readonly HostAnswer<StoredVolume[]>[],
): void {
  const { name, usedBy, services, hostId: home } = volume;
  if (doomed.length === 0) throw new ApiError('NOT_FOUND', `${name} has no data yet`);
  const has = (host: HostId | null): boolean | undefined => {
    const one = asked.find((other) => other.host === host);
    return one && 'answer' in one ? one.answer.length > 0 : undefined;
  };
  for (const { host, hostId, isUsed } of doomed) {
    const one = asked.find((other) => other.host === hostId);
    if (one && 'reason' in one)
      throw new ApiError(
        'UNREACHABLE',
        `${host}, which has ${name}, does not answer: ${one.reason}. If it is lost, run \`${shoalCommand('volume', 'forget', name, '--host', host)}\``,
      );
    if (isUsed && usedBy.length > 0 && has(hostId))
      throw new ApiError('BUSY', `${usedBy.join(', ')} uses ${name}: remove the service first`);
  }
  const older = home === null ? null : olderCopiesAdvice(state, name, home);
  if (older === null) return;
  const left = volume.copies.filter((copy) => !doomed.includes(copy) && has(copy.hostId) !== false);
  const isHomeDoomed = doomed.some(({ hostId }) => hostId === home);
  if (isHomeDoomed && has(home) && left.length > 0)
    throw new ApiError(
      'BUSY',
      `${volume.host} has the copy of ${name} that is in use: \`${shoalCommand('volume', 'rm', name)}\` deletes all copies, and ${older}`,
    );
  const last = doomed.filter(({ hostId }) => has(hostId)).map(({ host }) => host);
  if (has(home) === false && services.length > 0 && last.length > 0 && left.length === 0)
    throw new ApiError(
      'BUSY',
      `${volume.host} has lost ${name}, so this would delete the only remaining data, on ${last.join(' and ')}: ${older}. To delete it anyway, remove ${services.join(', ')} first`,
    );
}

/**
 * Returns a function that says what tasks lose if another host becomes the home. Call this while the records
 * have the former home.
 */
export function olderCopyNotes(state: State, volume: VolumeInfo): (next: HostId) => string[] {
  const { name, hostId: home, copies, isRemote } = volume;
  const others = home === null || isRemote ? [] : copies.filter(({ hostId }) => hostId !== home);
  const notes = new Map(
    others.map(({ host, hostId }) => [
      hostId,
      `tasks now use the older copy of ${name} on ${host}, which is missing everything written on ${volume.host} since ${copyStaleSinceText(state, name, hostId)}`,
    ]),
  );
  return (next) => [notes.get(next) ?? []].flat();
}
