/** This host's agent as the API sees it: a member of a mesh, or waiting to become one. */

import type { AddressRange } from '../../../protocol/base/addresses/range.ts';
import type { JoinResult, PingInfo } from '../../../protocol/base/contract/api.ts';
import type { InviteRecord } from '../../../protocol/model/objects/types/invite.ts';
import type { IdentityFiles } from '../../base/keys/keys.ts';
import type { Core } from '../../loop/core.ts';

export interface InitOrJoinOptions {
  /** the address of a NAT router that forwards to this host */
  publicAddress?: string | undefined;
  /** true: join although the check of the members fails */
  force?: boolean | undefined;
  /** whether the new mesh encrypts its overlay network; absent: it does if it has one */
  encrypt?: boolean | undefined;
  site?: string | undefined;
  range?: AddressRange | undefined;
}

/** `Parts`: the parts of a member that a user of the host needs beside the core. */
export interface AgentHost<Parts = unknown> {
  readonly name: string;
  readonly member: (Core & Parts) | null;
  /**
   * one line for operators: why this host has lost its membership, or has not joined by itself; otherwise
   * null
   */
  readonly notice: string | null;
  /** resolves when the agent has heard the other hosts after its start, or has waited long enough for them */
  readonly settled: Promise<void>;
  ping(): PingInfo;
  /** `networkRange` overrides the range in the settings */
  init(networkRange?: AddressRange, options?: InitOrJoinOptions): Promise<JoinResult>;
  join(invite: string, options?: InitOrJoinOptions): Promise<JoinResult>;
  /** `note` is for the command `recordInvite` */
  invite(options: {
    role?: 'operator' | 'worker' | undefined;
    expiresMs?: number | undefined;
    uses?: number | undefined;
  }): { text: string; note: InviteRecord };
  /** the files that contain this host's identity */
  keyFiles(): IdentityFiles;
  /**
   * Leaves the mesh. `farewell` writes the leave record and may refuse; `keep` leaves containers running. If
   * the host has already left, this cleans up again and returns null, since the engine may have been down the
   * first time.
   */
  leave<T>(keep: boolean, farewell: () => Promise<T>): Promise<T | null>;
  close(): Promise<void>;
}
