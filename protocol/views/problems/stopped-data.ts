/** A stopped service could not start again, since its data is gone or its host is. */

import { serviceVolumes } from '../../auction/slots/stopped-data.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostBody, hostName, liveHosts } from '../../membership/verdict/view.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { lostHostName } from '../../model/volumes/lost.ts';
import { isRemoteVolume } from '../../model/volumes/of-slot.ts';
import type { ServiceReport } from '../queries/services.ts';
import { recoveryAdvice } from './data-fixes.ts';
import type { ProblemCheck } from './finding.ts';

function whyGone(state: State, volume: string): string | null {
  if (lostHostName(state, volume) !== null) return 'is lost, and is waiting for a restore';
  const live = liveHosts(state);
  const lacking = live.find((host) => hostBody(state, host)?.missingVolumes?.includes(volume));
  if (lacking) return `is missing on ${hostName(state, lacking)}: was it pruned, or is its disk not mounted?`;
  const home = volumeHome(state, volume);
  return home === null || live.includes(home) || isRemoteVolume(state, volume)
    ? null
    : `is on ${hostName(state, home)}, which is gone`;
}

export const stoppedDataGoneProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  for (const volume of serviceVolumes(state, service)) {
    const why = whyGone(state, volume);
    if (why === null) continue;
    const advice = recoveryAdvice(state, volume);
    return {
      kind: 'waits-for-data',
      severity: 'critical',
      text: `${service.name} is stopped, and could not start without its data`,
      cause: `${volume} ${why}`,
      done: advice.notes.join('; ') || null,
      fixes: advice.fixes,
      command: shoalCommand('volume', 'ls'),
    };
  }
  return null;
};
