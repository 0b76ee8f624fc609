/** Tells which hosts serve domains. */

import { RUNS_PROXY_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { confirmedLabels } from './confirmed.ts';
import { labelsOf } from './view.ts';

/**
 * A drained host keeps its proxy, since DNS still leads visitors to it. A worker gets no proxy, and so no
 * certificate's key, by dropping a label that an operator has confirmed (rule S3).
 */
export const hasProxy = (state: State, host: HostId): boolean =>
  [labelsOf, confirmedLabels].every((read) => read(state, host)[RUNS_PROXY_LABEL]?.toLowerCase() !== 'false');
