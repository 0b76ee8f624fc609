/**
 * One-off commands (`shoal run`). A command begins only once, whatever happens to its host, since it may be a
 * migration. If its container could not even start, each other host tries once (rule D13).
 */

import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hasJobMode, isOneOff, type Service } from '../../model/services/read.ts';
import { type ClaimBody, hasWon, isReleased } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';

/**
 * Returns true if the command has begun on any host. Even if that host is lost, a part of the work may be
 * done.
 */
export const hasOneOffBegun = (state: State, service: Service, slot: Slot): boolean =>
  isOneOff(service) &&
  entriesOf(state.table, 'claim', slot).some(
    ({ body }) => hasWon(body) || (isReleased(body) && body.container !== null),
  );

/**
 * Returns true if this task of a job is running. A drained host lets it finish, since a replacement would
 * repeat the work.
 */
export const isRunningJob = ({ spec }: Service, body: ClaimBody): boolean =>
  (hasJobMode(spec) || body.isJob === true) && hasWon(body) && !body.finished && body.container !== null;

/** Returns true if `host` has tried the command and could not start it. */
export const hasTriedOneOff = (state: State, slot: Slot, host: HostId): boolean =>
  entriesOf(state.table, 'claim', slot).some(
    ({ row, body }) => row.origin === host && isReleased(body) && body.reason?.kind === 'left-to-others',
  );
