/** Decides whether and when the agent tries a container's health check before Docker does (rule C89). */

import type { Work } from '../../auction/claims/work.ts';
import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import { ofTask } from '../../auction/slots/task-name.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { MESH_SOCKET_LABEL } from '../../base/formats/labels.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { happened } from '../../membership/verdict/happened.ts';
import { isDockerSocket, mountsOf } from '../../model/services/options/mesh-socket.ts';
import type { Service } from '../../model/services/read.ts';
import { specOfTask } from '../../model/services/releases.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { namedPorts, namesOtherPorts } from './listening.ts';
import { mayRestart, restartPolicyOf } from './restart-policy.ts';

/** The kernel chooses ports from here on, so they differ from one start to the next. */
export const FIRST_EPHEMERAL_PORT = 32_768;
const STOPPING_COMMANDS = /\b(p?kill|killall5?|reboot|halt|poweroff|shutdown)\b/;
const SYSTEM_LABEL = /^(shoal|com\.docker)\./;

export interface EarlyCheck {
  command: string[];
  /** the check begins once all of these are open, or any port if there are none */
  expectedPorts: number[];
  /** the task's last container listened nowhere, and its service names no port */
  isWorker: boolean;
  /** it may be running an init script that must not be interrupted, so it is never checked before it listens */
  writesData: boolean;
}

const versionKey = ({ slot, generation }: Work): string => `${slotService(slot)} ${generation}`;

/** Returns null if only Docker checks this container. Call it before the container's claim names its ports. */
export function planEarlyCheck(state: State, seen: ObservedContainer): EarlyCheck | null {
  const work = state.local.work.get(seen.claim);
  const service = state.services.get(slotService(seen.claim));
  const command = checkCommand(seen);
  if (!work || !service || !command || state.local.harmedByCheck.has(versionKey(work))) return null;
  const spec = specOfTask(state.table, service, work.generation);
  const mayStartAgain = mayRestart(restartPolicyOf(spec), null, 0);
  if (!mayStartAgain || service.schedule || runsToEnd(state, service)) return null;
  if (isUpdate(state, work) && mayProxyFollowDocker(state, spec)) return null;
  const named = namedPorts(spec).map(({ first }) => first);
  const last = lastPorts(state, service, work, spec);
  const lasting = last?.filter((port) => port < FIRST_EPHEMERAL_PORT) ?? [];
  return {
    command,
    expectedPorts: lasting.length > 0 ? lasting : named,
    isWorker: last?.length === 0 && named.length === 0,
    writesData: writesData({ spec }) || seen.unnamed !== undefined,
  };
}

function checkCommand({ healthcheck, shell = ['/bin/sh', '-c'] }: ObservedContainer): string[] | null {
  const [kind, ...words] = healthcheck?.Test ?? [];
  if (healthcheck?.StartInterval || STOPPING_COMMANDS.test(words.join(' '))) return null;
  if (kind === 'CMD-SHELL') return [...shell, ...words];
  return kind === 'CMD' ? words : null;
}

/** Returns the ports of the slot's last container, unless its release named others. Ports that nobody can see count as none. */
function lastPorts(state: State, service: Service, work: Work, spec: ServiceSpec): number[] | undefined {
  const claims = entriesOf(state.table, 'claim', work.slot).toSorted((a, b) => b.body.since - a.body.since);
  // A container that has crashed before it listened says little about the next one.
  const last = claims.find(({ body }) => body.listening) ?? claims.find(({ body }) => body.ran);
  if (!last || namesOtherPorts(specOfTask(state.table, service, last.row.group), spec)) return undefined;
  return last.body.listening ?? [];
}

const isUpdate = ({ table }: State, { slot, generation }: Work): boolean =>
  entriesOf(table, 'claim', slot).some(({ row, body }) => row.group !== generation && body.ran);

/**
 * A proxy that lists containers skips one until Docker calls it healthy, so an update must wait for that. On shoal's socket
 * a proxy can follow tasks instead, and then the containers need no labels for it.
 */
function mayProxyFollowDocker({ local, services }: State, spec: ServiceSpec): boolean {
  const labelsOf = ({ TaskTemplate }: ServiceSpec) => Object.keys(TaskTemplate.ContainerSpec.Labels ?? {});
  const hasUserLabels = labelsOf(spec).some((key) => !SYSTEM_LABEL.test(key));
  return [...local.work.values()]
    .flatMap(({ slot }) => services.get(slotService(slot))?.spec ?? [])
    .filter((other) => mountsOf(other).some(isDockerSocket))
    .some((other) => hasUserLabels || !labelsOf(other).includes(MESH_SOCKET_LABEL));
}

/** Leaves the later containers of this version to Docker's schedule. */
export function noteHarmedByCheck(state: State, work: Work): void {
  if (state.local.harmedByCheck.has(versionKey(work))) return;
  state.local.harmedByCheck.add(versionKey(work));
  const cause = 'if the check stops a program that is still starting, set healthcheck.start_interval';
  happened(state, { kind: 'task.checked-too-early', ...ofTask(state, work.slot), cause });
}
