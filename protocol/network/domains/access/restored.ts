/** Gives a service of a backup the access rules that have come since (rules E17, E22). */

import type { PortConfig, ServiceSpec } from '../../../base/contract/spec.ts';
import { accessRuleText } from '../../../base/formats/access.ts';
import { EFFECTIVE_ACCESS_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { copyAccessRule, withRuleKeptByRestore } from '../../../model/services/copied-rule.ts';
import { withEffectiveAccessRule } from '../../../model/services/effective-rule.ts';
import { serviceNamed } from '../../../model/services/find.ts';
import { portKey, withoutIngressPorts } from '../../../model/services/published.ts';
import { portsOf, type Service } from '../../../model/services/read.ts';
import { routedPorts } from '../../../model/services/routes.ts';
import { servedPorts, servedReleases } from '../served.ts';
import { keptRuleNotes, keptRulesOfRoutes, takesKeptRule } from './former.ts';
import { portsUnderDomainRules } from './names.ts';

/** Removes these ports, even if they open only on the task's host. */
function withoutPorts(spec: ServiceSpec, closed: readonly PortConfig[]): ServiceSpec {
  if (closed.length === 0) return spec;
  const Ports = portsOf(spec).map((port) =>
    closed.includes(port) ? { ...port, PublishMode: 'ingress' as const } : port,
  );
  return withoutIngressPorts({ ...spec, EndpointSpec: { ...spec.EndpointSpec, Ports } }, closed);
}

/**
 * A rule that a removal has kept is newer than the backup, so it wins even over `public`. A port that would
 * bypass it does not return. Nor does one that would bypass the rule of a name, unless it is still open.
 */
export function withPresentRules(
  state: State,
  held: Service | undefined,
  saved: ServiceSpec,
): { spec: ServiceSpec; notes: string[] } {
  const [kept] = held && accessRuleText(held.spec) !== undefined ? [] : keptRulesOfRoutes(state, saved);
  const rule = kept && takesKeptRule(state, held, saved) ? kept.rule : undefined;
  const Labels = rule && rule !== accessRuleText(saved) && { [EFFECTIVE_ACCESS_LABEL]: rule };
  const spec = Labels
    ? withEffectiveAccessRule(undefined, copyAccessRule({ Labels }, saved), false)
    : withRuleKeptByRestore(held?.spec, saved);
  const locked = Labels ? routedPorts(spec) : portsUnderDomainRules(state, spec);
  const isOpen = (port: PortConfig) =>
    !Labels && held && servedPorts(servedReleases(state, held)).some((one) => sameValue(one, port));
  const closed = portsOf(spec).filter(
    (port) => port.Protocol !== 'udp' && locked.includes(port.TargetPort) && !isOpen(port),
  );
  const ofPorts = closed.map(
    (port) => `${spec.Name} comes back without its port ${portKey(port)}, which would bypass an access rule`,
  );
  return {
    spec: withoutPorts(spec, closed),
    notes: [...(Labels ? keptRuleNotes(state, spec) : []), ...ofPorts],
  };
}

/** Tells a dry run what the deploy of these services would say about newer rules. */
export const presentRuleNotes = (state: State, specs: readonly ServiceSpec[]): string[] =>
  specs.flatMap((spec) => withPresentRules(state, serviceNamed(state, spec.Name), spec).notes);
