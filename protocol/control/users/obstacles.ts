/**
 * Lists everything that a deployer may not give a service, and writes one refusal for all services (rules A7,
 * A8, A10).
 */

import type { Failure } from '../../base/contract/errors.ts';
import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { Grant } from '../../base/contract/users.ts';
import { bareGrantName, grantCommand, grantText, leavesPathsOpen } from '../../base/formats/grants.ts';
import { DOMAIN_ACCESS_LABEL, EXTERNAL_VOLUMES_LABEL, ONE_OFF_LABEL } from '../../base/formats/labels.ts';
import { sameValue } from '../../base/wire/same.ts';
import { currentAndNextSpecs } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import { withSpecLabels } from '../../model/services/write.ts';
import { unrecordedVolumesFound } from '../../model/volumes/fresh.ts';
import { adminOnlyHolder, effectiveGrants, isGranted } from './grants.ts';
import { describeDataBinds, isBackupSecret, userRefusal, whyAdminOnly } from './host-access.ts';
import { labelAsSetting } from './reach.ts';
import { type DeployerScope, type SharedResource, sharedResourcesOf } from './shared-resources.ts';

export interface DeployObstacle {
  stack: string;
  service: string;
  what: string;
  isRoot?: boolean;
  isBindOfFiles?: boolean;
  /** The domain is granted, but only with its access rule. */
  lacksRule?: boolean;
  /** the grant that would allow it */
  grant?: Grant;
}

/**
 * Lists the shared resources that the service may keep. A one-off command may have those of its service,
 * except ports, and the one-off label on its containers removes all domains. If that service is only in a
 * file, the command may have no more than a new service, plus that label.
 */
function thingsHeld(
  place: DeployerScope,
  held: Service | undefined,
  { Labels, TaskTemplate }: ServiceSpec,
): SharedResource[] {
  const { state, user, stack } = place;
  const name = Labels?.[ONE_OFF_LABEL];
  const isNewRun = !held && TaskTemplate.ContainerSpec.Labels?.[ONE_OFF_LABEL] === name;
  const original = isNewRun ? [...state.services.values()].find((one) => one.name === name) : undefined;
  if (isNewRun && !original && name?.startsWith(`${stack}_`)) return [labelAsSetting(ONE_OFF_LABEL, name)];
  if (original?.stack !== stack || whyAdminOnly(state, user, original) !== null)
    return (held ? currentAndNextSpecs(held) : []).flatMap((spec) => sharedResourcesOf(place, spec));
  const spec = withSpecLabels({ ...original.spec, EndpointSpec: {} }, { [ONE_OFF_LABEL]: name });
  // Only a command from a file says which of its volumes are external.
  return [spec, withSpecLabels(spec, { [EXTERNAL_VOLUMES_LABEL]: undefined })].flatMap((one) =>
    sharedResourcesOf(place, one),
  );
}

function explain(
  place: DeployerScope,
  grants: Grant[],
  { what, grant }: SharedResource,
): Omit<DeployObstacle, 'stack' | 'service'> {
  if (!grant || leavesPathsOpen(grant.access)) return { what };
  const holder = adminOnlyHolder(place, grant);
  if (holder) return { what: `${what}, which belongs to ${holder.name}` };
  const rule = grants.find((one) => grantText(one) === grantText(grant))?.access;
  if (rule !== undefined)
    return { what: `${what} without the label \`${DOMAIN_ACCESS_LABEL}: ${rule}\``, lacksRule: true };
  const isFound =
    grant.kind === 'volume' && unrecordedVolumesFound(place.findings).includes(bareGrantName(grant));
  return { what: isFound ? `${what}, which already exists on a host` : what, grant };
}

/**
 * Lists the shared resources that a specification newly uses, and that are neither the stack's own nor
 * granted.
 */
export function grantObstacles(
  place: DeployerScope,
  held: Service | undefined,
  spec: ServiceSpec,
): DeployObstacle[] {
  const { state, stack } = place;
  const had = thingsHeld(place, held, spec);
  const added = sharedResourcesOf(place, spec).filter(
    ({ what, value, isImplied }) =>
      !isImplied && !had.some((one) => one.what === what && sameValue(one.value, value)),
  );
  if (added.length === 0) return [];
  const grants = effectiveGrants(state, stack);
  return added.flatMap((thing) => {
    const { grant, comesWith = grant ? [grant] : [] } = thing;
    const isAllowed = comesWith.length > 0 && comesWith.every((one) => isGranted(place, grants, one));
    // The secret of a backup is listed among the settings that count as root.
    if (isAllowed || (grant && isBackupSecret(state, grant))) return [];
    return { stack, service: spec.Name, ...explain(place, grants, thing) };
  });
}

export const rootObstacles = (
  stack: string,
  spec: ServiceSpec,
  settings: readonly string[],
): DeployObstacle[] =>
  settings.map((what) => ({
    stack,
    service: spec.Name,
    what,
    isRoot: true,
    isBindOfFiles: describeDataBinds(spec).includes(what),
  }));

const wordsOf = (all: readonly DeployObstacle[]): string[] => [...new Set(all.map(({ what }) => what))];

function clauseOf(service: string, all: readonly DeployObstacle[]): string {
  const root = wordsOf(all.filter(({ isRoot }) => isRoot)).join(' or ');
  const others = wordsOf(all.filter(({ isRoot }) => !isRoot)).join(', ');
  const parts = [others, root && `${root}, since that amounts to root access on its host`];
  return `${service} ${parts.filter((part) => part !== '').join(', nor ')}`;
}

function adviceOn(all: readonly DeployObstacle[]): string {
  if (all.every(({ lacksRule }) => lacksRule)) return 'add that label to the compose file';
  const commands = [...Map.groupBy(all, ({ stack }) => stack)].flatMap(([stack, own]) => {
    const grants = own.flatMap(({ grant }) => grant ?? []);
    return grants.length > 0 ? grantCommand('grant', stack, grants) : [];
  });
  if (commands.length > 0) {
    const rest = all.every(({ grant }) => grant) ? '' : '; only an admin can deploy the rest';
    return `ask an admin to run ${commands.join(' and ')}${rest}`;
  }
  if (all.some(({ isBindOfFiles }) => isBindOfFiles))
    return 'ask an admin, or use `configs:` if a copy of the files is enough';
  return all.some(({ isRoot }) => isRoot) ? 'ask an admin' : 'ask an admin to deploy that once';
}

export function refuseObstacles(user: User, all: readonly DeployObstacle[]): Failure | null {
  if (all.length === 0) return null;
  const clauses = [...Map.groupBy(all, ({ service }) => service)].map(([name, own]) => clauseOf(name, own));
  return userRefusal(user, `give ${clauses.join('; nor ')}`, adviceOn(all));
}
