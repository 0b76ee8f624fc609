/**
 * Carries out a manual failover. For a fenced volume the standby host does it, since only that host knows
 * when all leases have expired (rule D29).
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { mustStandbyHostFailOver } from '../../../protocol/auction/standby/fail-over.ts';
import { VOLUME_LEASE_GRANT_MS } from '../../../protocol/auction/standby/lease.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { list, nullable, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { volumeHome } from '../../../protocol/model/volumes/home.ts';
import { lostWritesText, standbysOf } from '../../../protocol/model/volumes/standbys.ts';
import { ApiError } from '../../base/api-error.ts';
import { kindOfError } from '../../between/calls/opening.ts';
import { commandCall } from '../../between/calls/order.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import { type ApiAnswer, submitCommand } from '../../loop/core.ts';
import { volumeNameShape } from '../volumes/call-volumes.ts';
import { askStandbyTimes } from './ask.ts';
import type { StandbyContext } from './open.ts';

const RETRY_MS = 500;
const MAX_SPARED = 1_000;
const MAX_TRIES = (VOLUME_LEASE_GRANT_MS + 10_000) / RETRY_MS;

type FailOver = Extract<Command, { command: 'takeOver' }> & { host: HostId };

export const failOverCall = commandCall(
  'takeOver',
  object({
    volume: volumeNameShape,
    caller: nullable(text(300)),
    spared: optional(list(volumeNameShape, MAX_SPARED)),
  }),
  (member: StandbyContext, { volume, caller, spared = [] }) =>
    submitCommand(member, { command: 'takeOver', volume, host: member.identity.host, caller, spared }),
);

/**
 * Asks the standby host until the volume is its own. Returns false if the primary still has a lease after
 * that should have expired.
 */
async function askStandbyHost(
  member: StandbyContext,
  { volume, host, caller, user, spared }: FailOver,
): Promise<boolean> {
  // An automatic failover may come first.
  const isTaken = (): boolean => member.loop.read((state) => volumeHome(state, volume) === host);
  let isGiven = false;
  for (let tries = 0; tries < MAX_TRIES && !isTaken(); tries++) {
    try {
      if (!isGiven)
        await failOverCall.give(
          member,
          host,
          { volume, caller: user?.name ?? caller ?? null, spared },
          `the failover of ${volume}`,
        );
      isGiven = true;
    } catch (error) {
      const isEarly = kindOfError(error) === 'still-leased';
      if (!isEarly && !isTaken()) throw error;
    }
    if (!isTaken()) await sleep(RETRY_MS);
  }
  return isGiven || isTaken();
}

/**
 * Even a forced failover first waits for the primary's lease to expire, if the volume has a fence that can
 * work.
 */
export async function failOverByHand(
  member: StandbyContext,
  wanted: FailOver,
): Promise<ApiAnswer<{ notes: string[] }>> {
  const { volume, host, isForced } = wanted;
  const standbyHost = calledHostOf(member, host).name;
  // The records may still list a standby that was deleted from its disk a moment ago.
  if ((await askStandbyTimes(member)).get(host)?.has(volume) === false)
    throw new ApiError(
      'NOT_FOUND',
      `the standby copy of ${volume} is missing from the disk of ${standbyHost}: wait for the primary host to come back, or restore a backup`,
    );
  if (!member.loop.read((state) => mustStandbyHostFailOver(state, volume, host)))
    return submitCommand(member, wanted);
  const loss = member.loop.read((state) =>
    lostWritesText(state, volume, standbysOf(state, volume).find((one) => one.host === host)?.lostMs ?? 0),
  );
  if (await askStandbyHost(member, wanted))
    return {
      data: { notes: [`${volume} fails over to the standby copy on ${standbyHost}, which loses ${loss}`] },
    };
  if (isForced) return submitCommand(member, wanted);
  throw new ApiError(
    'BUSY',
    `${volume} has not failed over, since other hosts may still reach its primary: \`shoal doctor\` checks the network`,
  );
}
