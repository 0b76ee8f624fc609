/** A renamed service that starts again keeps the access rule that the file gave its successor (rule C91). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { accessRuleText } from '../../base/formats/access.ts';
import { routeKey } from '../../base/formats/route.ts';
import { STOPPED_LABEL } from '../../base/formats/service-labels.ts';
import { copyAccessRule } from '../../model/services/copied-rule.ts';
import { withEffectiveAccessRule } from '../../model/services/effective-rule.ts';
import { portsBypassingRule, withoutIngressPorts } from '../../model/services/published.ts';
import type { Service } from '../../model/services/read.ts';
import { routedPorts, routesOf } from '../../model/services/routes.ts';
import { withSpecLabels } from '../../model/services/write.ts';
import { allWrittenSourcesOf } from '../../model/volumes/of-slot.ts';

/**
 * A successor that only has the same image may be another site, so those that serve the domains of `spec` or
 * write its data come first.
 */
function lockedSuccessor(spec: ServiceSpec, successors: readonly Service[]): Service | undefined {
  const sharing = (parts: (one: ServiceSpec) => string[]): Service[] =>
    successors.filter((one) => parts(one.spec).some((part) => parts(spec).includes(part)));
  const serving = sharing((one) => routesOf(one).map(routeKey));
  const writing = sharing(allWrittenSourcesOf);
  const closest = [serving.filter((one) => writing.includes(one)), [...serving, ...writing]];
  // A rule of its own never gives way to that of another site.
  const others = accessRuleText(spec) === undefined ? successors : [];
  const heirs = closest.find((some) => some.length > 0) ?? others;
  return heirs.find((one) => accessRuleText(one.spec) !== undefined);
}

/** A port that would bypass the rule does not return. */
export function withSuccessorsRule(spec: ServiceSpec, successors: readonly Service[]): ServiceSpec {
  const locked = lockedSuccessor(spec, successors);
  const ports = routedPorts(spec);
  if (!locked || ports.length === 0) return spec;
  const guarded = withEffectiveAccessRule(undefined, copyAccessRule(locked.spec, spec), false);
  return withoutIngressPorts(guarded, portsBypassingRule(guarded, ports));
}

/** A rollback also starts a service that somebody had stopped before its rename. */
export const revivedSpec = (spec: ServiceSpec, successors: Service[]): ServiceSpec =>
  withSuccessorsRule(withSpecLabels(spec, { [STOPPED_LABEL]: undefined }), successors);
