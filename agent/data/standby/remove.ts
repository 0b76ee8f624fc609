/** Deletes the standby copies of a volume, for `volume rm`. */
import type { StandbyCopy, VolumeInfo } from '../../../protocol/base/contract/volume-info.ts';
import { failoverAdvice, standbyPlan } from '../../../protocol/model/volumes/standbys.ts';
import { ApiError } from '../../base/api-error.ts';
import { until } from '../../base/waiting.ts';
import type { HostAnswer } from '../../between/calls/ask-hosts.ts';
import { isHostExpectedUp } from '../../between/calls/reach.ts';
import type { StoredVolume } from '../../drivers/engine/engine.ts';
import { removeStandbyCall } from './calls.ts';
import type { StandbyContext } from './open.ts';

const LOOK_MS = 100;
const SENT_MS = 5_000;

/**
 * Returns the standbys that `volume rm` deletes: all, or the one on `host` unless that host also has an
 * ordinary copy.
 */
export function standbysToRemove({ copies, standby }: VolumeInfo, host: string | null): StandbyCopy[] {
  const isMeant = (copy: { host: string; hostId: string }): boolean =>
    [copy.host, copy.hostId].includes(host ?? copy.host);
  return host !== null && copies.some(isMeant) ? [] : (standby?.copies ?? []).filter(isMeant);
}

/**
 * Throws before anything is deleted if a service still asks for these standbys, or if they are the last data
 * of a service.
 * `asked`: the hosts of the volume's copies. Returns the hosts that have deleted theirs, and a note for each
 * other one.
 */
export async function removeStandbys(
  member: StandbyContext,
  volume: VolumeInfo,
  doomed: readonly StandbyCopy[],
  asked: readonly HostAnswer<StoredVolume[]>[],
): Promise<{ hosts: string[]; notes: string[] }> {
  const { name, services, hostId: home } = volume;
  const isAtHome = asked.some((one) => one.host === home && 'answer' in one && one.answer.length > 0);
  if (!isAtHome && services.length > 0 && doomed.some(({ stage }) => stage !== 'first')) {
    const advice = member.loop.read((state) => failoverAdvice(state, name));
    throw new ApiError(
      'BUSY',
      `the standby may be the last copy of ${name}${advice ? `: ${advice}` : ''}. To delete it anyway, remove ${services.join(', ')} first`,
    );
  }
  const wanted =
    isAtHome && volume.standby?.wanted ? doomed.find(({ stage }) => stage !== 'former') : undefined;
  if (wanted)
    throw new ApiError(
      'BUSY',
      `${services.join(', ')} requires the standby of ${name} on ${wanted.host}: deploy the service without \`copies\`, or remove the service first`,
    );
  // Just after `shoal rm` the primary still sends, and its next sync would begin a new standby.
  const isSent = (): boolean =>
    member.loop
      .read((state) => standbyPlan(state, name)?.keepers ?? [])
      .some((host) => doomed.some(({ hostId }) => hostId === host));
  if (isAtHome) await until(() => !isSent(), { everyMs: LOOK_MS, forMs: SENT_MS });
  const here = doomed.filter(({ hostId }) => isHostExpectedUp(member, hostId));
  for (const { hostId } of here)
    await removeStandbyCall.give(member, hostId, { volume: name }, `the standby of ${name}`);
  const notes = doomed
    .filter((copy) => !here.includes(copy))
    .map(
      ({ host, state }) =>
        `${host} is ${state}, so its standby of ${name} was not removed: \`shoal volume ls\` lists it when that host is back`,
    );
  return { hosts: here.map(({ host }) => host), notes };
}
