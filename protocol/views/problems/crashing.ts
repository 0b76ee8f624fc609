/** A service keeps crashing. The problem lasts while its tasks run between two crashes (rules C59, C60). */

import type { ServiceReport } from '../queries/services.ts';
import { crashesOf } from '../trial/crashes.ts';
import { versionText } from '../trial/info.ts';
import { type Check, endsBy, severityOf, shoal } from './finding.ts';
import { releaseFixes } from './way-back.ts';

/** One rule finds both kinds. They differ only in how long the last container had run. */
const ofKind =
  (kind: 'crashing' | 'slow-crashes'): Check<ServiceReport> =>
  (state, { service, info }) => {
    const crashes = crashesOf(state, service);
    if (!crashes || crashes.isSlow !== (kind === 'slow-crashes')) return null;
    const subject = crashes.isOfRelease ? `${versionText(state, service)} of ${info.name}` : info.name;
    const retries = `shoal starts its tasks again each time; ${endsBy(crashes.until)}`;
    return {
      kind,
      severity: crashes.isSlow ? 'warning' : severityOf(info),
      text: `${subject} keeps crashing`,
      cause: crashes.last.text,
      done: retries,
      ...releaseFixes(state, service),
      command: shoal('logs', '--previous', info.name),
    };
  };

export const crashing = ofKind('crashing');
export const slowCrashes = ofKind('slow-crashes');
