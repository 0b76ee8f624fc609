/** The registry of record kinds. To add one, write its file and a line here and in `RecordBodies`. */

import { type VoteBody, voteKind } from './alert.ts';
import { type ClaimBody, claimKind } from './claim.ts';
import { type GcConfirmationBody, gcConfirmationKind } from './confirmation.ts';
import { type CopyBody, copyKind } from './copy.ts';
import { type DutyBody, dutyKind } from './duty.ts';
import { type HostBody, hostKind } from './host.ts';
import { type HostnameBody, hostnameKind } from './hostname.ts';
import type { RecordKind } from './kind.ts';
import { type LeaseBody, leaseKind } from './lease.ts';
import { type MemberChainBody, memberChainKind } from './member.ts';
import { type HostSettingBody, hostSettingKind } from './node.ts';
import { type EndpointProbeBody, endpointProbeKind } from './probe.ts';
import { type KeyRevocationBody, keyRevocationKind } from './revocation.ts';
import { type RolloutBody, rolloutKind } from './rollout.ts';
import type { Row } from './row.ts';
import { type ServiceBody, serviceKind } from './service.ts';
import { type StandbyBody, standbyKind } from './standby.ts';
import { type VolumeBody, volumeKind } from './volume.ts';
import { type WatermarkBody, watermarkKind } from './watermark.ts';

export interface RecordBodies {
  alert: VoteBody;
  claim: ClaimBody;
  confirmation: GcConfirmationBody;
  copy: CopyBody;
  duty: DutyBody;
  host: HostBody;
  hostname: HostnameBody;
  lease: LeaseBody;
  member: MemberChainBody;
  node: HostSettingBody;
  probe: EndpointProbeBody;
  revocation: KeyRevocationBody;
  rollout: RolloutBody;
  service: ServiceBody;
  standby: StandbyBody;
  volume: VolumeBody;
  watermark: WatermarkBody;
}

export type KindName = keyof RecordBodies;

export const RECORD_KINDS: { [K in KindName]: RecordKind<RecordBodies[K]> } = {
  alert: voteKind,
  claim: claimKind,
  confirmation: gcConfirmationKind,
  copy: copyKind,
  duty: dutyKind,
  host: hostKind,
  hostname: hostnameKind,
  lease: leaseKind,
  member: memberChainKind,
  node: hostSettingKind,
  probe: endpointProbeKind,
  revocation: keyRevocationKind,
  rollout: rolloutKind,
  service: serviceKind,
  standby: standbyKind,
  volume: volumeKind,
  watermark: watermarkKind,
};

export const isKindName = (name: string): name is KindName => Object.hasOwn(RECORD_KINDS, name);

/**
 * True if rows of this kind are stored on disk. Rows of unknown kinds, from later versions, are stored too.
 */
export const isKindOnDisk = (kind: string): boolean =>
  !isKindName(kind) || RECORD_KINDS[kind].retention === 'disk';

export const isOperatorRow = ({ kind }: Row): boolean =>
  isKindName(kind) && RECORD_KINDS[kind].writer === 'operator';

/** True for the rows of a host about itself that end when it takes a new epoch. */
export const rowEndsWithEpoch = ({ kind }: Row): boolean =>
  isKindName(kind) && RECORD_KINDS[kind].writer === 'owner' && !RECORD_KINDS[kind].outlivesOrigin;
