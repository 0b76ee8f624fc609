/** The observers of a host agree that it has failed. */

import { isSlotDesired, servingClaim, viewSlot } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { shutdownOf } from '../../membership/verdict/shutdown.ts';
import { hostArgument, hostName, hostState, isDrained } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { isClaimActive } from '../../rows/records/claim.ts';
import { bringHostBackFix, dataHostsOfTask } from './data-fixes.ts';
import type { ProblemCheck } from './finding.ts';

export const hostFailedProblem: ProblemCheck<HostId> = (state, host) => {
  if (hostState(state, host) !== 'failed') return null;
  const name = hostName(state, host);
  return {
    kind: 'host-failed',
    severity: isDrained(state, host) ? 'warning' : 'critical',
    text: `${name} ${fateOf(state, host)}`,
    cause: 'it sends no heartbeats and accepts no connection, so it is off or disconnected',
    done: failedOver(state, host),
    fixes: [
      bringHostBackFix(state, host),
      fixWithoutCommand(
        `if it is gone for good, remove it with \`${shoalCommand('host', 'rm', hostArgument(state, host))}\``,
      ),
    ],
    command: shoalCommand('events', '--host', name),
  };
};

function fateOf(state: State, host: HostId): string {
  const shutdown = shutdownOf(state, host);
  if (!shutdown) return 'has failed';
  return shutdown.isPowerOff ? 'was switched off' : 'has not come back from its reboot';
}

/** Lists the wanted slots that a host has run. */
function slotsOf(state: State, host: HostId): { slot: Slot; service: Service }[] {
  const held = claimsOfHost(state, host).filter(({ body }) => isClaimActive(body));
  return [...new Set(held.map(({ row }) => row.id))].flatMap((slot) => {
    const service = state.services.get(slotService(slot));
    return service && isSlotDesired(state, service, slot) ? { slot, service } : [];
  });
}

/** True while another host starts one of this host's tasks. */
export const areTasksMoving = (state: State, host: HostId): boolean =>
  slotsOf(state, host).some(
    ({ slot, service }) => !servingClaim(state, slot) && viewSlot(state, service, slot).current.length > 0,
  );

function failedOver(state: State, host: HostId): string | null {
  const slots = slotsOf(state, host);
  const down = slots.filter(({ slot }) => !servingClaim(state, slot));
  const isBound = ({ slot, service }: (typeof slots)[number]): boolean =>
    dataHostsOfTask(state, service, slot).includes(host);
  const named = (some: typeof slots): string =>
    shortList(some.map(({ slot }) => taskName(state, slot)).sort(), 5);
  const bound = down.filter(isBound);
  const moving = down.filter((one) => !isBound(one));
  if (slots.length === 1 && bound.length === 0)
    return `its task is ${moving.length === 0 ? 'running on another host' : 'not running anywhere else yet'}`;
  const moved = slots.length - down.length;
  const parts = [
    moved > 0 && `other hosts are running ${down.length === 0 ? 'all' : moved} of its ${slots.length} tasks`,
    moving.length > 0 && `not running anywhere else yet: ${named(moving)}`,
    bound.length > 0 && `no other host can run the tasks that need its data: ${named(bound)}`,
  ];
  return parts.filter(Boolean).join('; ') || null;
}
