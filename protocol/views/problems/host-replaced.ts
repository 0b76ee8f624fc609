/**
 * A live host has the name or address of a dead one. That proves nothing (rule T4), so the advice is
 * conditional and uses ids.
 */

import type { Fix } from '../../base/contract/problems.ts';
import { isPublicIpv4 } from '../../base/formats/public-address.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { hostBody, hostName, hostState, liveHosts, membershipView } from '../../membership/verdict/view.ts';
import { volumesHomedAt } from '../../model/volumes/advice.ts';
import { servicesUsingVolume } from '../../model/volumes/of-slot.ts';
import { isWorker } from '../../rows/records/member.ts';
import { bringHostBackFix } from './data-fixes.ts';
import type { ProblemCheck } from './finding.ts';
import { hostFailedProblem } from './host-failed.ts';
import { hostSilentProblem } from './host-silent.ts';

export const hostMaybeReplacedProblem: ProblemCheck<HostId> = (state, host) => {
  if (['alive', 'suspect', 'unknown'].includes(hostState(state, host))) return null;
  const found = replacementOf(state, host);
  if (!found) return null;
  const finding = hostFailedProblem(state, host) ?? hostSilentProblem(state, host);
  if (!finding) return null;
  const { next, shared } = found;
  const removal = {
    command: shoalCommand('host', 'rm', host),
    does: 'removes the old host if it is gone for good',
    loses: 'everything that is stored only there',
  };
  return {
    ...finding,
    text: `${finding.text}, and may have been replaced`,
    kind: finding.kind === 'host-failed' ? 'host-failed' : 'host-silent',
    cause: `the live host ${hostName(state, next)} (${next}) has the same ${shared}`,
    fixes: [
      bringHostBackFix(state, host, `the old ${hostName(state, host)}`),
      removal,
      ...oldDiskFixes(state, host, next),
    ],
    command: shoalCommand('host', 'inspect', next),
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
  const { sites } = membershipView(state);
  return isPublicIpv4(old.address) || sites.get(host) === sites.get(other);
}

/** `--keep-invite` is for workers only, so they get a command of their own. */
export function hostRemovalAdvice(state: State, hosts: readonly HostId[]): string {
  const byRole = Map.groupBy(hosts, (host) => isWorker(state.table, host));
  const commands = [...byRole].map(([areWorkers, ids]) => {
    const command = `\`${shoalCommand('host', 'rm', ...ids)}\``;
    return areWorkers ? `${command} (add --keep-invite if a template still needs the invite)` : command;
  });
  return `run ${commands.join(' and ')}`;
}

function oldDiskFixes(state: State, host: HostId, next: HostId): Fix[] {
  const volumes = volumesHomedAt(state, host).filter(
    (volume) => servicesUsingVolume(state, volume).length > 0,
  );
  if (volumes.length === 0) return [];
  const commands = volumes.map((volume) => `\`${shoalCommand('volume', 'use', volume, next)}\``);
  return [
    fixWithoutCommand(
      `remove it, and if the live host has the old disk, continue with its data: ${shortList(commands, 5)}`,
    ),
  ];
}
