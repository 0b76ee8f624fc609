/** The registry of record kinds. To add one, write its file and a line here and in `Bodies`. */
import { type AlertBody, alert } from './alert.ts';
import { type ClaimBody, claim } from './claim.ts';
import { type ConfirmationBody, confirmation } from './confirmation.ts';
import { type CopyBody, copy } from './copy.ts';
import { type HostBody, host } from './host.ts';
import type { RecordKind } from './kind.ts';
import { type LeaseBody, lease } from './lease.ts';
import { type MemberBody, member } from './member.ts';
import { type NodeBody, node } from './node.ts';
import { type ProbeBody, probe } from './probe.ts';
import { type RolloutBody, rollout } from './rollout.ts';
import { type ServiceBody, service } from './service.ts';
import { type VolumeBody, volume } from './volume.ts';
import { type WatermarkBody, watermark } from './watermark.ts';

export interface Bodies {
  alert: AlertBody;
  claim: ClaimBody;
  confirmation: ConfirmationBody;
  copy: CopyBody;
  host: HostBody;
  lease: LeaseBody;
  member: MemberBody;
  node: NodeBody;
  probe: ProbeBody;
  rollout: RolloutBody;
  service: ServiceBody;
  volume: VolumeBody;
  watermark: WatermarkBody;
}

export type Kind = keyof Bodies;

export const KINDS: { [K in Kind]: RecordKind<Bodies[K]> } = {
  alert,
  claim,
  confirmation,
  copy,
  host,
  lease,
  member,
  node,
  probe,
  rollout,
  service,
  volume,
  watermark,
};

export const isKind = (name: string): name is Kind => Object.hasOwn(KINDS, name);

/**
 * True if rows of this kind are stored on disk. Rows of unknown kinds, from later versions, are stored too.
 */
export const isOnDisk = (kind: string): boolean => !isKind(kind) || KINDS[kind].retention === 'disk';
