/** The words in which the command line and the console tell an answer of `POST /whatif`. */
import type { WhatIfCase, WhatIfReport, WhatIfTask } from '../../../protocol/base/contract/whatif.ts';

/** The worst outcome comes first. */
export const WHATIF_HEADINGS: Record<WhatIfTask['outcome'], string> = {
  'no-host': 'Would find no host',
  data: 'Would wait for their data',
  paused: 'Would be paused',
  waits: 'Would wait',
  moves: 'Would move',
  ends: 'Would stop',
};

const VERBS: typeof WHATIF_HEADINGS = {
  'no-host': 'find no host',
  data: 'wait for data',
  paused: 'be paused',
  waits: 'wait',
  moves: 'move',
  ends: 'stop',
};

/** Returns `If h2 were lost and h3 were drained`. */
export function scenarioText({ lose, drain }: Pick<WhatIfCase, 'lose' | 'drain'>): string {
  const parts = Object.entries({ lost: lose, drained: drain }).filter(([, hosts]) => hosts.length > 0);
  return `If ${parts.map(([word, hosts]) => `${hosts.join(', ')} were ${word}`).join(' and ')}`;
}

const tasksText = (number: number): string => `${number} task${number === 1 ? '' : 's'}`;

/** Returns `1 task would find no host, 3 would move`. */
export function caseSummary({ tasks }: WhatIfCase, { today }: WhatIfReport): string {
  const parts = Object.entries(VERBS)
    .map(([outcome, verb]) => ({ verb, number: tasks.filter((task) => task.outcome === outcome).length }))
    .filter(({ number }) => number > 0)
    .map(({ verb, number }, at) => `${at === 0 ? tasksText(number) : number} would ${verb}`);
  const unplaced = today.tasks.filter(({ outcome }) => outcome === 'no-host').length;
  const already = unplaced > 0 ? `; even now no host can run ${tasksText(unplaced)}` : '';
  return `${parts.join(', ') || 'no running task would be affected'}${already}`;
}

export const TIGHT_FIT_NOTE =
  'there is little free capacity: whether all tasks fit depends on which one is placed first';

export const notesOf = ({ isTight, notes }: WhatIfCase): string[] =>
  isTight ? [TIGHT_FIT_NOTE, ...notes] : notes;
