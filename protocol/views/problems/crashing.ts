/** A service keeps crashing. The problem lasts while its tasks run between two crashes (rules C59, C60). */

import { shoalCommand } from '../../base/text/shell-word.ts';
import type { ServiceReport } from '../queries/services.ts';
import { repeatedCrashes } from '../trial/crashes.ts';
import { serviceVersionText } from '../trial/info.ts';
import { type ProblemCheck, problemEndText, severityOf } from './finding.ts';
import { failingReleaseFixes } from './rollback-offer.ts';

/** One rule finds both kinds. They differ only in how long the last container had run. */
const ofKind =
  (kind: 'crashing' | 'slow-crashes'): ProblemCheck<ServiceReport> =>
  (state, { service, info }) => {
    const crashes = repeatedCrashes(state, service);
    if (!crashes || crashes.isSlow !== (kind === 'slow-crashes')) return null;
    const subject = crashes.isOfRelease ? `${serviceVersionText(state, service)} of ${info.name}` : info.name;
    const retries = `shoal starts its tasks again each time; ${problemEndText(crashes.until)}`;
    return {
      kind,
      severity: crashes.isSlow ? 'warning' : severityOf(info),
      text: `${subject} keeps crashing`,
      cause: crashes.last.text,
      done: retries,
      ...failingReleaseFixes(state, service),
      command: shoalCommand('logs', '--previous', info.name),
    };
  };

export const crashingProblem = ofKind('crashing');
export const slowCrashesProblem = ofKind('slow-crashes');
