/** Keeps older data from giving a fenced volume a second writer (rule D30). */
import type { HostId } from '../../../protocol/base/identity.ts';
import { whySecondWriter } from '../../../protocol/model/volumes/fenced.ts';
import { ApiError } from '../../base/api-error.ts';
import type { Core } from '../../loop/core.ts';

export function refuseSecondWriter({ loop }: Core, volume: string, host: HostId): void {
  const why = loop.read((state) => whySecondWriter(state, volume, host));
  if (why !== null) throw new ApiError('NOT_ALLOWED', why);
}
