/** Data in an anonymous volume is not where its owner expects it (rule D19). */

import { volumesWantingStandby } from '../../auction/standby/sets.ts';
import type { State } from '../../base/state.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { hostName } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { hostArgForCopy } from '../../model/volumes/advice.ts';
import { hasFiles, inheritedAnonymousVolumes, isAnonymousGivenUp } from '../../model/volumes/anonymous.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { isLostHost } from '../../model/volumes/standbys.ts';
import { backupContents } from '../backups/contents.ts';
import { backupPlans, servicesOfPlan } from '../backups/plans.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type ProblemCheck, shoalCommand } from './finding.ts';

const anonymousIn = (state: State, { slots }: Service) =>
  state.table.unnamedBySlot.size === 0 ? [] : slots.flatMap((slot) => inheritedAnonymousVolumes(state, slot));

/**
 * A task has started with an empty anonymous volume, since its data is on a lost host. The problem lasts
 * until that host is back, or an operator gives its volume up.
 */
export const anonymousVolumeLostProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const all = anonymousIn(state, service);
  const lost = all.find(
    (one) =>
      isLostHost(state, one.host) &&
      one.holds !== 'nothing' &&
      !isAnonymousGivenUp(state, one) &&
      all.some(({ slot, path, host }) => slot === one.slot && path === one.path && !isLostHost(state, host)),
  );
  if (!lost) return null;
  const forget = shoalCommand(
    'volume',
    'forget',
    lost.volume,
    '--host',
    hostArgForCopy(state, lost.volume, lost.host),
  );
  return {
    kind: 'began-empty',
    severity: 'warning',
    text: `${lost.task} has started with an empty ${lost.path}`,
    cause: `its files are in an anonymous volume on ${hostName(state, lost.host)}, which is lost`,
    done: 'shoal keeps that volume. With a named volume, the task would wait for its data instead',
    fixes: [
      fixWithoutCommand(`bring ${hostName(state, lost.host)} back`),
      { command: forget, does: 'gives that volume up', loses: `the earlier files of ${lost.path}` },
    ],
    command: shoalCommand('volume', 'ls'),
  };
};

/** Returns a volume of the service that has a standby or backups. */
function savedVolume(state: State, service: Service): string | undefined {
  const saved = backupPlans(state)
    .filter((plan) => servicesOfPlan(state, plan).includes(service))
    .flatMap((plan) => backupContents(state, plan).volumes.map(({ name }) => name));
  return (
    volumesWantingStandby(state, service)[0] ??
    volumeSources(service.spec).find((source) => saved.includes(source))
  );
}

export const unsavedAnonymousDataProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const found = anonymousIn(state, service).find((one) => hasFiles(one) && !isLostHost(state, one.host));
  const saved = found && savedVolume(state, service);
  if (!found || saved === undefined) return null;
  return {
    kind: 'unsaved-data',
    severity: 'warning',
    text: `${found.task} keeps data in ${found.path}, which no standby or backup covers`,
    cause: `that path is an anonymous volume, and not part of ${saved}`,
    done: `shoal copies only named volumes, and these files are in ${found.volume}`,
    command: shoalCommand('volume', 'ls'),
  };
};
