/** Says which new versions are on trial, in the words that the command line and the console share. */
import type { ReleaseTrialStatus } from '../../../protocol/base/contract/status.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';

export function trialText(trials: readonly ReleaseTrialStatus[]): string {
  const names = shortList(
    trials.map(({ service }) => service),
    3,
  );
  const ends = trials.flatMap(({ endsAt }) => endsAt ?? []).sort();
  const end =
    ends.length < trials.length ? 'after its update has ended' : `${ends.at(-1)?.slice(11, 19)} UTC`;
  return `the new version of ${names} is on trial until ${end}`;
}
