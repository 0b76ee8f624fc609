/** Finds a new name that would get Cloudflare's proxy, whose free certificate does not cover it. */

import { declaredRoutes } from '../../model/services/routes.ts';
import { cloudflareDepthNotes, isFirstOfItsLevel } from '../../network/domains/zones/deep-names.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

/** No host knows whether somebody has bought a certificate, so only the first name of a level asks. */
export const deepNameGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ spec }) =>
    declaredRoutes(spec).flatMap(({ name, isPlain }) =>
      isPlain ? [] : cloudflareDepthNotes(state, name).filter(() => isFirstOfItsLevel(state, name)),
    ),
  );
