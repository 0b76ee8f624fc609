/** Decides whether and when the agent tries a container's health check before Docker does (rule C89). */

import type { ClaimWork } from '../../auction/claims/work.ts';
import { isAnyJob } from '../../auction/jobs/former-runs.ts';
import { desiredSlots, viewSlot } from '../../auction/slots/slots.ts';
import { taskEventFields } from '../../auction/slots/task-name.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { MESH_DOCKER_SOCKET_LABEL } from '../../base/formats/labels.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { isDockerSocket, rawMountsOf } from '../../model/services/options/mesh-socket.ts';
import type { Service } from '../../model/services/read.ts';
import { specOfTask } from '../../model/services/releases/of-task.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import { servingClaims } from '../../network/domains/served.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { declaredPortsDiffer, declaredTcpPorts, isNetworkJoinedByOthers } from './listening.ts';
import { mayRestart, restartPolicyOf } from './restart-policy.ts';

/** The kernel chooses ports from here on, so they differ from one start to the next. */
export const FIRST_EPHEMERAL_PORT = 32_768;
/**
 * After this many failures in a row, the check may be their cause in a way that the agent has not recognised.
 */
const MAX_FAILURES = 3;
/** Signal 0 only asks whether a process exists. */
const STOPPING_COMMANDS = /\b(p?kill|killall5?|reboot|halt|poweroff|shutdown)\b(?! +-0\b)/;
const SYSTEM_LABEL = /^(shoal|com\.docker)\./;

export interface EarlyHealthCheck {
  command: string[];
  /** the check begins once all of these are open, or any port if there are none */
  expectedPorts: number[];
  /** the task's last container listened nowhere */
  isWorker: boolean;
  /** it may run an init script or finish by itself, so it is never checked before it listens */
  needsOpenPort: boolean;
}

const versionKey = ({ slot, generation }: ClaimWork): string => `${slotService(slot)} ${generation}`;

/**
 * Returns null if only Docker checks this container. Call it before the container's claim names its ports.
 */
export function planEarlyHealthCheck(state: State, seen: ObservedContainer): EarlyHealthCheck | null {
  const work = state.local.work.get(seen.claim);
  const service = state.services.get(slotService(seen.claim));
  const command = checkCommand(seen);
  if (!work || !service || !command || state.local.harmedByCheck.has(versionKey(work))) return null;
  if ((state.local.failures.get(seen.claim)?.inRow ?? 0) >= MAX_FAILURES) return null;
  const spec = specOfTask(state.table, service, work.generation);
  // Older engines drop this setting, so their containers do not show it.
  if (spec.TaskTemplate.ContainerSpec.Healthcheck?.StartInterval) return null;
  const policy = restartPolicyOf(spec);
  if (!mayRestart(policy, null, 0) || isAnyJob(state, service)) return null;
  if (isOlderServing(state, service, work) && mayProxyFollowDocker(state, spec)) return null;
  const last = lastPorts(state, service, work, spec);
  const lasting = last?.filter((port) => port < FIRST_EPHEMERAL_PORT) ?? [];
  const expectedPorts = lasting.length > 0 ? lasting : declaredTcpPorts(spec).map(({ first }) => first);
  const hasData = writesData({ spec }) || seen.unnamed !== undefined;
  // Until its own ports are known, an open one may be a sidecar's.
  if (hasData && lasting.length === 0 && isNetworkJoinedByOthers(state, service)) return null;
  // If the task finished right after the check, the check would be blamed for that, and the task would run
  // twice.
  const mayFinish = !mayRestart(policy, 0, 0);
  if (mayFinish && expectedPorts.length === 0) return null;
  return { command, expectedPorts, isWorker: last?.length === 0, needsOpenPort: hasData || mayFinish };
}

function checkCommand({ healthcheck, shell = ['/bin/sh', '-c'] }: ObservedContainer): string[] | null {
  const [kind, ...words] = healthcheck?.Test ?? [];
  if (healthcheck?.StartInterval || STOPPING_COMMANDS.test(words.join(' '))) return null;
  if (kind === 'CMD-SHELL') return [...shell, ...words];
  return kind === 'CMD' ? words : null;
}

/**
 * Returns the ports of the slot's last container, unless its release named others. Ports that nobody can see
 * count as none.
 */
function lastPorts(state: State, service: Service, work: ClaimWork, spec: ServiceSpec): number[] | undefined {
  const claims = entriesOf(state.table, 'claim', work.slot)
    .filter(({ body }) => !body.finished)
    .toSorted((a, b) => b.body.since - a.body.since);
  // A container that has crashed before it listened says little about the next one.
  const last =
    claims.find(({ body }) => body.listening) ?? claims.find(({ body }) => body.hasNoPorts || body.isChecked);
  if (!last || declaredPortsDiffer(specOfTask(state.table, service, last.row.group), spec)) return undefined;
  return last.body.listening ?? [];
}

/**
 * True while a task of another release runs that could take this container's requests. Without one, the end
 * of an early pass would take the service down for a single failed check.
 */
export function hasOtherRelease(state: State, { claim }: ObservedContainer): boolean {
  const service = state.services.get(slotService(claim));
  const { generation } = splitClaimId(claim);
  if (!service) return false;
  return desiredSlots(state, service).some((slot) =>
    viewSlot(state, service, slot).older.some(({ row }) => row.group !== generation),
  );
}

const isOlderServing = (state: State, service: Service, { generation }: ClaimWork): boolean =>
  servingClaims(state, service).some(({ row }) => row.group !== generation);

/**
 * A proxy that lists containers skips one until Docker calls it healthy, so an update must wait for that. On
 * shoal's socket a proxy can follow tasks instead, and then the containers need no labels for it.
 */
function mayProxyFollowDocker({ local, services }: State, spec: ServiceSpec): boolean {
  const labelsOf = ({ TaskTemplate }: ServiceSpec) => Object.keys(TaskTemplate.ContainerSpec.Labels ?? {});
  const hasUserLabels = labelsOf(spec).some((key) => !SYSTEM_LABEL.test(key));
  return [...local.work.values()]
    .flatMap(({ slot }) => services.get(slotService(slot))?.spec ?? [])
    .filter((other) => rawMountsOf(other).some(isDockerSocket))
    .some((other) => hasUserLabels || !labelsOf(other).includes(MESH_DOCKER_SOCKET_LABEL));
}

/** Leaves the later containers of this version to Docker's schedule. */
export function disableEarlyHealthCheck(state: State, work: ClaimWork): void {
  if (state.local.harmedByCheck.has(versionKey(work))) return;
  state.local.harmedByCheck.add(versionKey(work));
  const cause = 'if the check stops a program that is still starting, set healthcheck.start_interval';
  emitEvent(state, { kind: 'task.checked-too-early', ...taskEventFields(state, work.slot), cause });
}
