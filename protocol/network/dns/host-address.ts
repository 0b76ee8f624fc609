import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isSameSite } from '../../membership/verdict/sites.ts';
import { listedAddress } from '../../membership/verdict/view.ts';
import { outerAddressOf } from '../../membership/verdict/way.ts';

/** Returns the address that names give for a host. It is empty for a private one of another site, which may be another machine here (rule N25). */
export function namedAddress(state: State, host: HostId): string {
  const isNear = isSameSite(state, state.self, host);
  return (isNear ? listedAddress(state, host)?.address : outerAddressOf(state, host)) ?? '';
}
