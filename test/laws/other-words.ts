/** Rewords what the guards and the table of notes say, until the test ends. */
import { hash } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { GUARDS } from '../../protocol/control/guards/index.ts';
import { NOTE_TABLE } from '../../protocol/control/notes/index.ts';

/** Equal texts stay equal, since that is how an old finding is recognized. */
const reworded = (text: string): string => hash('sha1', text);

export function useOtherWords(): void {
  for (const line of GUARDS) {
    const [guard] = line;
    line[0] = (state, change) =>
      guard(state, change).map((one) => ({ ...one, message: reworded(one.message) }));
    onTestFinished(() => {
      line[0] = guard;
    });
  }
  for (const line of Object.values(NOTE_TABLE)) {
    if (line.length === 1) continue;
    const find = line[3];
    line[3] = (state, change) => find(state, change).map((one) => ({ ...one, text: reworded(one.text) }));
    onTestFinished(() => {
      line[3] = find;
    });
  }
}
