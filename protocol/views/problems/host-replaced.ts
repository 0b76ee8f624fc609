/** A live host has the name or address of a dead one. That proves nothing (rule T4), so the advice is conditional and uses ids. */

import { isPublic } from '../../base/formats/public-address.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { fewOf } from '../../base/text/few-of.ts';
import { hostBody, hostName, hostState, liveHosts, viewOf } from '../../membership/verdict/view.ts';
import { volumesAt } from '../../model/volumes/advice.ts';
import { usersOf } from '../../model/volumes/of-slot.ts';
import { isWorker } from '../../rows/records/member.ts';
import { type Check, shoal } from './finding.ts';
import { hostFailed } from './host-failed.ts';
import { hostSilent } from './host-silent.ts';

export const hostReplaced: Check<HostId> = (state, host) => {
  if (['alive', 'suspect', 'unknown'].includes(hostState(state, host))) return null;
  const found = replacementOf(state, host);
  if (!found) return null;
  const finding = hostFailed(state, host) ?? hostSilent(state, host);
  if (!finding) return null;
  const { next, shared } = found;
  const sentences = [
    `the live host ${hostName(state, next)} (${next}) has the same ${shared}`,
    `If the old host is gone for good, ${removalAdvice(state, [host])}`,
    ...dataAdvice(state, host, next),
  ];
  return {
    ...finding,
    text: `${finding.text}, and may have been replaced`,
    cause: sentences.join('. '),
    command: shoal('host', 'inspect', next),
  };
};

/** A replacement at the same address answers the probes, so the old host may only count as stalled. */
function replacementOf(state: State, host: HostId): { next: HostId; shared: string } | null {
  const hasName = (other: HostId): boolean => hostName(state, other) === hostName(state, host);
  const alive = liveHosts(state).filter((other) => hostState(state, other) === 'alive');
  const atAddress = alive.find((other) => hasSameAddress(state, host, other));
  if (atAddress) return { next: atAddress, shared: hasName(atAddress) ? 'name and address' : 'address' };
  const namesake = alive.find(hasName);
  return namesake && hostState(state, host) === 'failed' ? { next: namesake, shared: 'name' } : null;
}

/** Several agents can share a machine, and several sites can use the same private addresses. */
function hasSameAddress(state: State, host: HostId, other: HostId): boolean {
  const [old, live] = [hostBody(state, host), hostBody(state, other)];
  if (!old || old.address !== live?.address || old.port !== live.port) return false;
  const { sites } = viewOf(state);
  return isPublic(old.address) || sites.get(host) === sites.get(other);
}

/** `--keep-invite` is for workers only, so they get a command of their own. */
export function removalAdvice(state: State, hosts: readonly HostId[]): string {
  const byRole = Map.groupBy(hosts, (host) => isWorker(state.table, host));
  const commands = [...byRole].map(([areWorkers, ids]) => {
    const command = `\`${shoal('host', 'rm', ...ids)}\``;
    return areWorkers ? `${command} (add --keep-invite if a template still needs the invite)` : command;
  });
  return `run ${commands.join(' and ')}`;
}

function dataAdvice(state: State, host: HostId, next: HostId): string[] {
  const volumes = volumesAt(state, host).filter((volume) => usersOf(state, volume).length > 0);
  if (volumes.length === 0) return [];
  const commands = volumes.map((volume) => `\`${shoal('volume', 'use', volume, next)}\``);
  return [
    'That prints how to recover each volume',
    `If the live host has the old disk, you can then continue with its data: ${fewOf(commands, 5)}`,
  ];
}
