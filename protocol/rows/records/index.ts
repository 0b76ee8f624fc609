/** The registry of record kinds. To add one, write its file and a line here and in `Bodies`. */

import { type AlertBody, alert } from './alert.ts';
import { type ClaimBody, claim } from './claim.ts';
import { type ConfirmationBody, confirmation } from './confirmation.ts';
import { type CopyBody, copy } from './copy.ts';
import { type DutyBody, duty } from './duty.ts';
import { type HostBody, host } from './host.ts';
import { type HostnameBody, hostname } from './hostname.ts';
import type { RecordKind } from './kind.ts';
import { type LeaseBody, lease } from './lease.ts';
import { type MemberBody, member } from './member.ts';
import { type NodeBody, node } from './node.ts';
import { type ProbeBody, probe } from './probe.ts';
import { type RevocationBody, revocation } from './revocation.ts';
import { type RolloutBody, rollout } from './rollout.ts';
import type { Row } from './row.ts';
import { type ServiceBody, service } from './service.ts';
import { type StandbyBody, standby } from './standby.ts';
import { type VolumeBody, volume } from './volume.ts';
import { type WatermarkBody, watermark } from './watermark.ts';

export interface Bodies {
  alert: AlertBody;
  claim: ClaimBody;
  confirmation: ConfirmationBody;
  copy: CopyBody;
  duty: DutyBody;
  host: HostBody;
  hostname: HostnameBody;
  lease: LeaseBody;
  member: MemberBody;
  node: NodeBody;
  probe: ProbeBody;
  revocation: RevocationBody;
  rollout: RolloutBody;
  service: ServiceBody;
  standby: StandbyBody;
  volume: VolumeBody;
  watermark: WatermarkBody;
}

export type Kind = keyof Bodies;

export const KINDS: { [K in Kind]: RecordKind<Bodies[K]> } = {
  alert,
  claim,
  confirmation,
  copy,
  duty,
  host,
  hostname,
  lease,
  member,
  node,
  probe,
  revocation,
  rollout,
  service,
  standby,
  volume,
  watermark,
};

export const isKind = (name: string): name is Kind => Object.hasOwn(KINDS, name);

/**
 * True if rows of this kind are stored on disk. Rows of unknown kinds, from later versions, are stored too.
 */
export const isOnDisk = (kind: string): boolean => !isKind(kind) || KINDS[kind].retention === 'disk';

export const isOperators = ({ kind }: Row): boolean => isKind(kind) && KINDS[kind].writer === 'operator';

/** True for the rows of a host about itself that end when it takes a new epoch. */
export const endsWithEpoch = ({ kind }: Row): boolean =>
  isKind(kind) && KINDS[kind].writer === 'owner' && !KINDS[kind].outlivesOrigin;
