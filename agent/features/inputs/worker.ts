/** Refuses a command that a worker could not carry to its end. */
import { ApiError } from '../../base/api-error.ts';
import type { Core } from '../../loop/core.ts';

export function refuseOnWorker(member: Core): void {
  if (member.loop.read((state) => state.identity.role) === 'operator') return;
  throw new ApiError('NOT_ALLOWED', 'this host joined as a worker: run the command on an operator host');
}
