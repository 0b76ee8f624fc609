/** Finds private paths that a change would let a service answer for everybody (rule E17). */

import { failure } from '../../base/failures/errors.ts';
import { accessRuleText } from '../../base/formats/access.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import type { Change, ChangeGuard } from './change.ts';
import { type NewlyPublicPath, newlyPublicPaths } from './opened-paths.ts';

/** Call this before the change. A path that was dropped earlier, and stays closed, is no news. */
export const changedPrivatePaths = (state: State, change: Change): NewlyPublicPath[] =>
  newlyPublicPaths(state, change).filter(({ former, canStayClosed }) => former.spec || !canStayClosed);

export const staysClosed = ({ keepsGrant }: Change, { former, canStayClosed }: NewlyPublicPath): boolean =>
  canStayClosed && former.stack !== null && keepsGrant?.(former.stack, routeKey(former)) === true;

/** A service that drops a route with a stripped prefix still protects the same pages with the same rule. */
const keepsOwnRule = ({ former, heir }: NewlyPublicPath): boolean =>
  former.spec?.Name === heir.spec.Name &&
  routeKey(former) !== routeKey(heir) &&
  heir.lock !== undefined &&
  accessRuleText(former.spec) === accessRuleText(heir.spec);

export const unclosedPrivatePaths = (state: State, change: Change): NewlyPublicPath[] =>
  changedPrivatePaths(state, change).filter(
    (opened) => !staysClosed(change, opened) && !keepsOwnRule(opened),
  );

export const privatePathGuard: ChangeGuard = (state, change) =>
  unclosedPrivatePaths(state, change).map(({ path, heir: { spec } }) => ({
    ...failure('BAD_SPEC', `${path} is private, but ${spec.Name} would then answer it for everybody`),
    service: spec.Name,
  }));
