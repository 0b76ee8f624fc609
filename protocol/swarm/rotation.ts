/**
 * Revokes all invites of a role (rule T6). Each invite names in its serial the last rotation that its host
 * had heard of, so no clocks are compared, and hosts that joined earlier stay.
 */

import { labelGroup } from '../records/label.ts';
import { latest } from '../records/table.ts';
import { writeAt } from '../records/write.ts';
import { ROTATED_PREFIX } from '../shared/labels.ts';
import type { State } from '../state.ts';
import type { Hlc } from '../time.ts';
import type { Certificate, Role } from '../trust/certificate.ts';

const groupOf = (role: Role): string => labelGroup(`${ROTATED_PREFIX}${role}`);

/** The stamp of the last rotation, or 0. */
export const rotationOf = ({ table, identity }: State, role: Role): Hlc =>
  latest(table, 'node', identity.mesh, groupOf(role))?.row.hlc ?? 0;

export const rotate = (state: State, role: Role): void =>
  writeAt(state, 'node', state.identity.mesh, groupOf(role), { value: undefined });

export const inviteSerial = (rotation: Hlc, random: string): string => `${rotation}-${random}`;

/** Invites of older versions name no rotation. */
export const rotationIn = ({ serial }: Certificate): Hlc => Number(/^(\d+)-/.exec(serial)?.[1] ?? 0);
