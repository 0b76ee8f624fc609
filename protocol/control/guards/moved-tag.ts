/**
 * Finds a service with data whose tag has moved, if that may be a release of the user's as well as an upgrade
 * that nobody wants (rule N4). A confirmation would not do, since the question would return with each
 * release.
 */

import { failure } from '../../base/failures/errors.ts';
import type { ChangeGuard } from './change.ts';

export const movedTagGuard: ChangeGuard = (_, { facts }) =>
  (facts?.movedTags ?? [])
    .filter(({ verdict }) => verdict === 'unclear')
    .map(({ service, image }) => ({
      ...failure(
        'BAD_SPEC',
        `${service} has data, and its tag ${image} points to a new image: write \`pull_policy: always\` to follow the tag, or \`pull_policy: missing\` to keep the running image. For one command, add \`--pull always\` or \`--pull missing\``,
      ),
      service,
    }));
