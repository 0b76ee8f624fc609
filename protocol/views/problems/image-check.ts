/** Services get no new images, since their registry keeps failing or something blocks their updates. */
import { shoalCommand } from '../../base/text/shell-word.ts';
import { readImageCheck } from '../../model/autoupdate/checks.ts';
import { asksForAutoUpdates, autoUpdateSets } from '../../model/autoupdate/sets.ts';
import { autoUpdateInfo } from '../queries/auto-updates.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

/** The pauses between this many attempts add up to four minutes. */
const TRIES = 8;

export const autoUpdateStuckProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  if (!asksForAutoUpdates(service)) return null;
  const set = autoUpdateSets(state).find(
    ({ members }) => members.find(asksForAutoUpdates)?.id === service.id,
  );
  if (!set) return null;
  const info = autoUpdateInfo(state, set);
  const isBlocked = info.state === 'blocked';
  if (!isBlocked && (readImageCheck(state, set.tag)?.tries ?? 0) < TRIES) return null;
  return {
    kind: 'image-check',
    severity: 'warning',
    text: `${service.name} is not getting new images of ${set.tag}`,
    cause: isBlocked ? info.message : info.error,
    done: 'shoal keeps the current image, and continues checking',
    command: shoalCommand('image', 'updates'),
  };
};
