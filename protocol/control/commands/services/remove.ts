/** Removes services, or all of a stack. The data of their volumes stays. */

import type { Failure } from '../../../base/contract/errors.ts';
import type { User } from '../../../base/contract/rights.ts';
import type { RemovalResult } from '../../../base/contract/stacks.ts';
import { refuseUnconfirmed } from '../../../base/failures/consent.ts';
import { failure } from '../../../base/failures/errors.ts';
import { accessRuleOf } from '../../../base/formats/access.ts';
import { restrictedUser } from '../../../base/formats/rights.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { findService, findStack, isFailure, stackServices } from '../../../model/services/find.ts';
import type { Service } from '../../../model/services/read.ts';
import { keepAccessRules } from '../../../network/domains/access/former.ts';
import { moveRulesToDomains, rulesEndingWithService } from '../../../network/domains/access/kept.ts';
import { domainsAddedByCommand } from '../../../network/domains/routes.ts';
import { undeletableVolumes, volumesOrphanedBy } from '../../../views/queries/volumes.ts';
import { applyChange } from '../../change/apply.ts';
import type { Change } from '../../guards/change.ts';
import { checkChange } from '../../guards/index.ts';
import { fallsWithinStack, newlyPublicPaths } from '../../guards/opened-paths.ts';
import { noteFindings, toNoteFields } from '../../notes/findings.ts';
import { userRefusal } from '../../users/host-access.ts';
import { grantsKeptBy, openedPathNotes } from '../../users/opened-path-notes.ts';
import { prepareHomesOfRemoved } from '../deploy/data-folders.ts';
import { prepareRemovedFolders } from '../deploy/former-data.ts';
import { removeStackRecords } from './stack-file.ts';

export function removeServices(state: State, names: string[], user?: User): { removed: string[] } | Failure {
  const services: Service[] = [];
  for (const name of names) {
    const service = findService(state, name);
    if (isFailure(service)) return isFailure(findStack(state, name)) ? service : stackRefusal(name);
    services.push(service);
  }
  return remove(state, services, user);
}

/** Asks for `--stack` instead of removing a whole stack by mistake, since a removal cannot be undone. */
const stackRefusal = (name: string): Failure =>
  failure('NOT_FOUND', `${name} is a stack: \`${shoalCommand('stack', 'rm', name)}\` removes all of it`);

export function removeStack(state: State, stack: string, user?: User): { removed: string[] } | Failure {
  const services = findStack(state, stack);
  return isFailure(services) ? services : remove(state, services, user);
}

const removalOf = (state: State, removed: Service[], user: User | undefined): Change => ({
  origin: 'remove',
  services: [],
  removed,
  keepsGrant: grantsKeptBy(state, user),
});

/** Lets the agent ask before it stops the stack's services for their removal. */
export function refuseStackRemoval(
  state: State,
  stack: string,
  user?: User,
  confirm?: string,
): Failure | null {
  const checked = checkChange(state, removalOf(state, stackServices(state, stack), user));
  return isFailure(checked) ? checked : refuseUnconfirmed(checked.findings, confirm);
}

function lostDomains(service: Service) {
  const accessRule = accessRuleOf(service.spec)?.rule ?? null;
  return domainsAddedByCommand(service).map((domain) => ({ domain, accessRule }));
}

function remove(state: State, services: Service[], user: User | undefined): RemovalResult | Failure {
  const volumes = volumesOrphanedBy(state, services);
  const outside = undeletableVolumes(state, volumes);
  const domains = services.flatMap(lostDomains);
  const change = removalOf(state, services, user);
  const deployer = restrictedUser(user);
  const opened = newlyPublicPaths(state, change);
  const first = opened.find((one) => one.former.spec && fallsWithinStack(state, one));
  if (deployer && first)
    return userRefusal(
      deployer,
      `remove the private path ${first.path}, since ${first.heir.spec.Name} would then answer it for everybody`,
      `remove ${first.heir.spec.Name} first, or ask an admin`,
    );
  const ofPaths = openedPathNotes(state, change);
  // After a deployer's removal, the stack's grants keep the rule.
  const ending = deployer ? [] : services.flatMap((one) => rulesEndingWithService(state, one, services));
  const writeFolderHomes = prepareHomesOfRemoved(state, services);
  const rememberFolders = prepareRemovedFolders(state, change);
  const applied = applyChange(state, change);
  if (isFailure(applied)) return applied;
  writeFolderHomes();
  rememberFolders();
  removeStackRecords(state, services);
  const ofRules = [...Map.groupBy(ending, ({ route }) => route.name)].flatMap(([name, rules]) =>
    noteFindings('ended-rule', { type: 'domain', name }, moveRulesToDomains(state, rules)),
  );
  // A rule that has moved to its name needs no second record, which `--rm-domain` would leave behind.
  keepAccessRules(state, services);
  return {
    removed: services.map((service) => service.name),
    volumes,
    ...(outside.length > 0 && { outside }),
    ...(domains.length > 0 && { domains }),
    ...toNoteFields([...ofRules, ...ofPaths]),
  };
}
