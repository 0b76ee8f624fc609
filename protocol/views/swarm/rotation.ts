/**
 * Revokes all invites of a role (rule T6). Each invite names in its serial the last rotation that its host
 * had heard of, so no clocks are compared, and hosts that joined earlier stay.
 */

import { ROTATED_PREFIX } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import type { Hlc } from '../../base/time.ts';
import { labelGroup } from '../../rows/records/label.ts';
import { latest } from '../../rows/records/table.ts';
import { writeAt } from '../../rows/records/write.ts';
import type { Certificate, Role } from '../../rows/trust/certificate.ts';

const groupOf = (role: Role): string => labelGroup(`${ROTATED_PREFIX}${role}`);

/** The stamp of the last rotation, or 0. */
export const rotationOf = ({ table, identity }: State, role: Role): Hlc =>
  latest(table, 'node', identity.mesh, groupOf(role))?.row.hlc ?? 0;

export const rotate = (state: State, role: Role): void =>
  writeAt(state, 'node', state.identity.mesh, groupOf(role), { value: undefined });

export const inviteSerial = (rotation: Hlc, random: string): string => `${rotation}-${random}`;

/** Invites of older versions name no rotation. */
export const rotationIn = ({ serial }: Certificate): Hlc => Number(/^(\d+)-/.exec(serial)?.[1] ?? 0);
