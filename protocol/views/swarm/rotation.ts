/**
 * Revokes all invites of a role (rule T6). Each invite names in its serial the last rotation that its host
 * had heard of, so no clocks are compared, and hosts that joined earlier stay.
 */

import { INVITE_ROTATION_LABEL_PREFIX } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import type { Hlc } from '../../base/time.ts';
import { labelGroup } from '../../rows/records/label.ts';
import { latestEntry } from '../../rows/records/table.ts';
import { writeAtCommandStamp } from '../../rows/records/write.ts';
import type { HostRole, MeshCertificate } from '../../rows/trust/certificate.ts';

/** A backup lists each rotation like an object of this type, which has the name of its role. */
export const ROTATION_IN_BACKUP = 'invite-rotation';
export const ROTATED_ROLES: readonly HostRole[] = ['operator', 'worker'];

const groupOf = (role: HostRole): string => labelGroup(`${INVITE_ROTATION_LABEL_PREFIX}${role}`);

/** The stamp of the last rotation, or 0. */
export const lastInviteRotation = ({ table, identity }: State, role: HostRole): Hlc =>
  latestEntry(table, 'node', identity.mesh, groupOf(role))?.row.hlc ?? 0;

export const rotateInvites = (state: State, role: HostRole): void =>
  writeAtCommandStamp(state, 'node', state.identity.mesh, groupOf(role), { value: undefined });

export const inviteSerial = (rotation: Hlc, random: string): string => `${rotation}-${random}`;

/** Invites of older versions name no rotation. */
export const inviteRotationOf = ({ serial }: MeshCertificate): Hlc =>
  Number(/^(\d+)-/.exec(serial)?.[1] ?? 0);
