/** Dry runs of the changes that copy data. They ask the same rules as the changes, and read no file. */

import type { ChangePlan, PlannedResult } from '../../base/contract/change-plans.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { volumesUsedOn } from '../../base/words/moves.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { isFailure } from '../../model/services/find.ts';
import { copyHostsOf } from '../../model/volumes/home.ts';
import { isRemoteVolume } from '../../model/volumes/of-slot.ts';
import { absentVolumes, backupContents, backupParts } from '../../views/backups/contents.ts';
import type { BackupPlan } from '../../views/backups/plans.ts';
import { listVolumes } from '../../views/queries/volumes.ts';
import { dryRunVolumeHomes, planDrainedTasks } from './change-plan.ts';
import { bestMoveTarget, checkVolumeMove } from './volumes/move.ts';
import { hostForIdleVolume, scaledDownVolumesAt } from './volumes/retire.ts';

/** Without `to`, each volume goes to the host that suits it best. */
export function dryRunMove(
  state: State,
  volumes: readonly string[],
  from: HostId,
  to?: HostId,
): ChangePlan | Failure {
  const homes = new Map<string, HostId>();
  const copied: string[] = [];
  for (const volume of volumes) {
    if (homes.has(volume)) continue;
    const host = to ?? bestMoveTarget(state, volume, from);
    if (isFailure(host)) return host;
    const move = checkVolumeMove(state, volume, host, from);
    if (isFailure(move)) return move;
    for (const name of move.volumes) homes.set(name, host);
    copied.push(...move.filled.filter((name) => !isRemoteVolume(state, name)));
  }
  copied.sort();
  // Each move of a drain changes which host suits the next one best.
  const target = to === undefined ? 'other hosts' : hostName(state, to);
  const replaced = copied.filter((name) => to !== undefined && copyHostsOf(state, name).includes(to));
  const results: PlannedResult[] = [];
  if (copied.length > 0)
    results.push({
      text: `The files of ${shortList(copied)} are copied to ${target}. They also stay on ${hostName(state, from)}, where no task uses them.`,
    });
  if (replaced.length > 0)
    results.push({ text: `The older copy of ${shortList(replaced)} on ${target} is replaced.` });
  return { ...dryRunVolumeHomes(state, homes), results };
}

/** Plans a drain with data: its moves, then the other tasks. A volume that no task uses cannot stop it. */
export function dryRunDrainMoves(state: State, host: HostId): ChangePlan | Failure {
  const volumes = volumesUsedOn(listVolumes(state), host).map(({ name }) => name);
  const plan = dryRunMove(state, volumes, host);
  if (isFailure(plan)) return plan;
  const idle = scaledDownVolumesAt(state, host).map((volume) => {
    const to = hostForIdleVolume(state, volume, host);
    return to === undefined || isFailure(checkVolumeMove(state, volume, to, host))
      ? { text: `${volume} cannot move now, and stays on ${hostName(state, host)}.`, hurts: true }
      : { text: `${volume} moves to another host, although no task uses it now.` };
  });
  const services = [...plan.services, ...planDrainedTasks(state, host, plan)];
  return { ...plan, services, results: [...(plan.results ?? []), ...idle] };
}

export const dryRunBackups = (state: State, plans: readonly BackupPlan[]): ChangePlan => ({
  services: [],
  findings: [],
  results: plans.flatMap((plan) => backupResults(state, plan)),
});

function backupResults(state: State, plan: BackupPlan): PlannedResult[] {
  if (plan.kind === 'mesh') return [{ text: "The mesh's settings, users and secrets are saved." }];
  const parts = backupParts(state, plan);
  const failing = (why: string) => ({ text: `The backup of ${plan.name} will fail: ${why}.`, hurts: true });
  if (typeof parts === 'string') return [failing(parts)];
  const saved = parts.map(({ volumes, host, standby }) => ({
    text: standby
      ? `The files of ${shortList(volumes)} are saved from the standby on ${hostName(state, standby.host)}.`
      : `The files of ${shortList(volumes)} are saved from ${hostName(state, host)}. Tasks that write them pause for a moment.`,
  }));
  const { leftOut } = backupContents(state, plan);
  return [
    ...(parts.length === 0 && plan.kind === 'stack'
      ? [{ text: `No files of ${plan.name} are saved.` }]
      : saved),
    ...leftOut.map(({ name, why }) => ({ text: `The backup skips ${name}, since ${why}.` })),
    ...absentVolumes(state, plan).map(({ why }) => failing(why)),
  ];
}
