/**
 * Commands that wait until neighbours have confirmed their rows (rule R9), and the reason why a read-only
 * host refuses commands.
 */
import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { HostId } from '../../base/identity.ts';
import type { RequestId } from '../../base/input.ts';

interface PendingAck {
  request: RequestId;
  data: unknown;
  /** sequence numbers of the rows that each neighbour has not confirmed yet */
  waiting: Map<HostId, Set<number>>;
  /** number of neighbours asked */
  of: number;
}

export interface CommandsState {
  pending: Map<RequestId, PendingAck>;
  /** last error of the store while the host is read-only, else null */
  readOnly: string | null;
}

export const createCommandsState = (): CommandsState => ({ pending: new Map(), readOnly: null });

export const readOnlyRefusal = ({ readOnly }: CommandsState): Failure =>
  failure('READ_ONLY', `this host cannot store anything: ${readOnly}; it is read-only until that is fixed`);
