/** Names the labels `shoal.*` that have no effect. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { unknownLabelsOf } from '../../model/services/unknown-labels.ts';

export const unknownLabelNotes = (_state: State, spec: ServiceSpec): string[] =>
  unknownLabelsOf(spec).map(({ key, meant }) => {
    const advice = meant ? `did you mean ${meant}?` : 'remove it, or give it another prefix';
    return `${spec.Name}: shoal does not know the label ${key}, so it has no effect; ${advice}`;
  });
