/** A note describes no loss (rule C52). The compiler demands an answer for each kind. */
import { expect, it } from 'vitest';
import { CLIENT_NOTE_ANSWERS } from '../../../../cli/follow/note-answers.ts';
import { NOTE_ANSWERS } from '../../../../protocol/control/notes/answers.ts';
import { NOTE_TABLE } from '../../../../protocol/control/notes/index.ts';

const ANSWERS = Object.entries({ ...NOTE_ANSWERS, ...CLIENT_NOTE_ANSWERS });

it('each kind has an answer of its own, in the order of the notes', () => {
  expect(Object.keys(NOTE_ANSWERS)).toEqual(Object.keys(NOTE_TABLE));
  expect(new Set(ANSWERS.map(([, answer]) => answer)).size).toBe(ANSWERS.length);
});
