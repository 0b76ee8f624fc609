/** Gives a specification its access rule (rule E17). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import {
  allLabelKeys,
  domainAccessLabelOf,
  ruleUnlessPublic,
  storedAccessRule,
} from '../../base/formats/access.ts';
import { DOMAIN_ACCESS_LABEL, DOMAINS_LABEL, EFFECTIVE_ACCESS_LABEL } from '../../base/formats/labels.ts';
import { routeLabelsFromCompose } from './routes.ts';
import { withSpecLabels } from './write.ts';

/**
 * Sets the rule in force: that of the file, or else that of `shoal expose`. The rule and its routes leave the
 * labels of the containers, since a rollback would change those.
 */
export function withEffectiveAccessRule(
  held: ServiceSpec | undefined,
  given: ServiceSpec,
  isRollback: boolean,
): ServiceSpec {
  const written = domainAccessLabelOf(isRollback ? held : given);
  const kept = domainAccessLabelOf(held) === undefined ? storedAccessRule(held) : undefined;
  const accessRule = ruleUnlessPublic(written ?? (isRollback ? undefined : storedAccessRule(given)) ?? kept);
  if (
    accessRule === undefined &&
    !allLabelKeys(given).some((key) => key === DOMAIN_ACCESS_LABEL || key === EFFECTIVE_ACCESS_LABEL)
  )
    return given;
  const routes =
    accessRule === undefined
      ? {}
      : { [DOMAINS_LABEL]: [...new Set(routeLabelsFromCompose(given))].join(', ') || undefined };
  const moved = { ...routes, [DOMAIN_ACCESS_LABEL]: written, [EFFECTIVE_ACCESS_LABEL]: accessRule };
  const { ContainerSpec } = given.TaskTemplate;
  const Labels = Object.fromEntries(
    Object.entries(ContainerSpec.Labels ?? {}).filter(([key]) => !Object.hasOwn(moved, key)),
  );
  const TaskTemplate = {
    ...given.TaskTemplate,
    ContainerSpec: { ...ContainerSpec, ...(ContainerSpec.Labels && { Labels }) },
  };
  return withSpecLabels({ ...given, TaskTemplate }, moved);
}
