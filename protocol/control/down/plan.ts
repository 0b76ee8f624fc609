/** Decides what `shoal compose down` removes and what is lost by that. Changes nothing (rule A8). */

import type { Failure } from '../../base/contract/errors.ts';
import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { ComposeDownPlan, ComposeDownRequest } from '../../base/contract/stacks.ts';
import type { VolumeInfo } from '../../base/contract/volume-info.ts';
import { failure } from '../../base/failures/errors.ts';
import { declaredVolumeNames } from '../../base/formats/own-volumes.ts';
import { restrictedUser } from '../../base/formats/rights.ts';
import { routeKey } from '../../base/formats/route.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isFailure, serviceNamed, stackServices } from '../../model/services/find.ts';
import { latestSpec } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import { copyHostsOf } from '../../model/volumes/home.ts';
import { anonymousUseOf, isVolumeOfSource } from '../../model/volumes/of-slot.ts';
import { routesProtectedByCommand } from '../../network/domains/access/former.ts';
import { domainsAddedByCommand } from '../../network/domains/routes.ts';
import { listVolumes } from '../../views/queries/volumes.ts';
import { copyState } from '../commands/copy-state.ts';
import { executeCommand } from '../commands/execute.ts';
import { readOnlyRefusal } from '../commands/state.ts';
import { becomesPublicImplicitly, newlyPublicPaths } from '../guards/opened-paths.ts';
import { firstRefusal } from '../users/asked.ts';
import { refuseRedeploy } from '../users/changes.ts';
import { refuseServiceAccess, userRefusal } from '../users/host-access.ts';

const namesOf = (all: readonly { name: string }[]): string[] => all.map(({ name }) => name);

export function planComposeDown(
  state: State,
  stack: string,
  request: ComposeDownRequest,
  user: User | undefined,
  confirm?: string,
): ComposeDownPlan | Failure {
  const members = stackServices(state, stack);
  const meant = members.filter(({ name }) => request.services?.includes(name) ?? true);
  const others = members.filter((one) => !meant.includes(one));
  const orphans = others.filter(({ name }) => request.inFile?.includes(name) === false);
  const removed = request.removeOrphans ? [...meant, ...orphans] : meant;
  const refused = refuseDown(state, { stack, meant, removed }, request, user, confirm);
  if (refused) return refused;
  const volumes = request.deleteVolumes ? ownVolumes(state, stack, removed, request) : [];
  if (isFailure(volumes)) return volumes;
  const staysWith = ({ services }: VolumeInfo): string[] =>
    services.filter((name) => !namesOf(removed).includes(name));
  return {
    removed: namesOf(removed),
    left: namesOf(members.filter((one) => !removed.includes(one))),
    domains: removed.flatMap(domainsAddedByCommand),
    unprotected: [],
    deleted: volumes
      .filter((volume) => staysWith(volume).length === 0)
      .map((volume) => ({ name: volume.name, hosts: hostsOf(volume) })),
    inUse: volumes
      .map((volume) => ({ name: volume.name, services: staysWith(volume) }))
      .filter(({ services }) => services.length > 0),
  };
}

interface Chosen {
  stack: string;
  /** the services that a later `up` brings back */
  meant: Service[];
  /** the services in `meant`, and the orphans that are removed too */
  removed: Service[];
}

/**
 * Tries the removal on a copy of the state. A deployer must also be allowed to deploy the services again
 * afterwards.
 */
function refuseDown(
  state: State,
  { stack, meant, removed }: Chosen,
  { deleteVolumes, services }: ComposeDownRequest,
  user: User | undefined,
  confirm: string | undefined,
): Failure | null {
  const deployer = restrictedUser(user);
  const barred =
    deployer && firstRefusal(removed, (one) => refuseServiceAccess(state, deployer, one, 'remove'));
  if (barred) return barred;
  const isWhole = services === null || meant.length === stackServices(state, stack).length;
  const stop = `\`${shoalCommand('stop', ...(isWhole ? [`stack:${stack}`] : namesOf(meant)))}\``;
  const advice = meant.length > 0 ? `use ${stop} instead, or ask an admin` : 'ask an admin';
  if (deployer && deleteVolumes) return userRefusal(deployer, 'delete volumes', advice);
  if (removed.length === 0) return null;
  if (state.commands.readOnly !== null) return readOnlyRefusal(state.commands);
  const after = copyState(state);
  const tried = executeCommand(after, {
    command: 'removeServices',
    services: namesOf(removed),
    user,
    confirm,
  });
  if (isFailure(tried)) return deployer && tried.code === 'NOT_ALLOWED' ? advised(tried, '', advice) : tried;
  if (!deployer) return null;
  for (const { id } of removed) after.services.delete(id);
  const specs = meant.map(latestSpec);
  const [byHand] = meant.flatMap((one) => [
    ...domainsAddedByCommand(one),
    ...routesProtectedByCommand(one).map(routeKey),
  ]);
  const later = byHand
    ? userRefusal(deployer, `repeat the \`shoal domain add\` for the domain ${byHand}`)
    : (refuseRedeploy(after, deployer, stack, specs) ?? refuseReopening(after, deployer, specs));
  return later && advised(later, '`up` could not undo this `down`, because ', advice);
}

function refuseReopening(after: State, deployer: User, specs: ServiceSpec[]): Failure | null {
  const services = specs.map((spec) => ({ held: undefined, spec }));
  const change = { origin: 'file', services } as const;
  const opened = newlyPublicPaths(after, change).find((one) => becomesPublicImplicitly(after, change, one));
  return opened ? userRefusal(deployer, `open ${opened.path} below a private path of that domain`) : null;
}

/** Replaces the advice of a deployer's refusal, which concerns a deploy. */
const advised = ({ code, message }: Failure, lead: string, advice: string): Failure =>
  failure(code, `${lead}${message.replace(/: (ask an admin|write ).*$/, '')}: ${advice}`);

/** A host that was removed from the mesh holds nothing that could be deleted. */
function hostsOf({ copies, standby }: VolumeInfo): string[] {
  const present = [...copies, ...(standby?.copies ?? [])].filter(({ state }) => state !== 'left');
  return [...new Set(present.map(({ host }) => host))];
}

/** The copy of a lost host no longer counts after `volume forget`. */
const hasData = (state: State, { name, copies }: VolumeInfo): boolean =>
  copyHostsOf(state, name).length > 0 || copies.some((copy) => copy.isUsed || copy.state === 'alive');

/**
 * Returns the volumes with data that the project declares, for all replicas, and the anonymous volumes of the
 * removed services.
 */
function ownVolumes(
  state: State,
  stack: string,
  removed: readonly Service[],
  { volumes: declared }: ComposeDownRequest,
): VolumeInfo[] | Failure {
  const all = listVolumes(state).filter((volume) => hasData(state, volume));
  const unused = all.filter(({ name, services }) => name.startsWith(`${stack}_`) && services.length === 0);
  // The name alone proves nothing: `shop_x_data` may be of the stack `shop` or `shop_x`.
  if (declared === undefined && removed.length === 0 && unused.length > 0)
    return failure(
      'BAD_REQUEST',
      `${stack} has no services, so only its compose file can tell which volumes are its own: add -f FILE, or run \`${shoalCommand('volume', 'rm', ...namesOf(unused))}\``,
    );
  // `docker stack deploy` does not mark external volumes, so without the file only those with the stack's
  // prefix count.
  const mounted = removed.flatMap(({ spec }) => declaredVolumeNames(spec));
  const sources = declared ?? mounted.filter((source) => source.startsWith(`${stack}_`));
  const isAnonymous = (name: string): boolean =>
    removed.some(({ id }) => id === slotService(anonymousUseOf(state, name)?.slot ?? ''));
  const own = all.filter(
    ({ name }) => isAnonymous(name) || sources.some((one) => isVolumeOfSource(one, name)),
  );
  return firstRefusal(own, (volume) => refuseShared(state, stack, volume)) ?? own;
}

function refuseShared(state: State, stack: string, { name, services }: VolumeInfo): Failure | null {
  const stranger = services.find((service) => serviceNamed(state, service)?.stack !== stack);
  if (stranger === undefined) return null;
  return failure(
    'BUSY',
    `${stranger}, which is not in the project ${stack}, uses the volume ${name}: remove that service first, or leave out -v`,
  );
}
