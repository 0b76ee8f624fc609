/** What the API says about the trial of a service's release (rule C59). */

import type { ServiceInfo } from '../../base/contract/services.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import { serviceVersions } from '../../model/services/releases/numbers.ts';
import { type RepeatedCrashes, repeatedCrashes } from './crashes.ts';
import { failingPathOf, requestPathText } from './failing-path.ts';
import { trialEndOf } from './period.ts';

type TrialInfo = Pick<ServiceInfo, 'trialEndsAt' | 'releaseFault' | 'keepsCrashing'>;

/** `version 7`, as `shoal history` numbers it */
export const serviceVersionText = (state: State, { id }: Service): string =>
  `version ${serviceVersions(state, id).at(-1)?.number ?? 1}`;

export function trialInfo(state: State, service: Service): TrialInfo {
  if (isStopped(service)) return {};
  const endsAt = trialEndOf(state, service);
  const crashes = repeatedCrashes(state, service);
  const releaseFault = faultOf(state, service, crashes);
  const info: TrialInfo = {};
  if (endsAt !== undefined) info.trialEndsAt = isoText(Math.round(endsAt));
  if (releaseFault) info.releaseFault = releaseFault;
  if (crashes) info.keepsCrashing = crashes.last.text;
  return info;
}

function faultOf(state: State, service: Service, crashes: RepeatedCrashes | undefined): string | undefined {
  if (crashes?.isOfRelease)
    return `${serviceVersionText(state, service)} keeps crashing: ${crashes.last.text}`;
  const path = failingPathOf(state, service);
  return (
    path &&
    `${requestPathText(path)} has failed repeatedly since ${serviceVersionText(state, service)} was deployed`
  );
}
