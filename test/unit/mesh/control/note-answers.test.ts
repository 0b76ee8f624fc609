/** A note describes no loss (rule C52). The compiler demands an answer for each kind. */
import { expect, it } from 'vitest';
import { FILE_NOTES } from '../../../../cli/compose/note-kinds.ts';
import { CLIENT_NOTE_ANSWERS } from '../../../../cli/follow/note-answers.ts';
import { NOTE_ANSWERS } from '../../../../protocol/control/notes/answers.ts';
import { NOTE_TABLE } from '../../../../protocol/control/notes/index.ts';

const ANSWERS = [
  ...Object.values({ ...NOTE_ANSWERS, ...CLIENT_NOTE_ANSWERS }),
  ...Object.values(FILE_NOTES).map(([, answer]) => answer),
];

it('each kind has an answer of its own, in the order of the notes', () => {
  expect(Object.keys(NOTE_ANSWERS)).toEqual(Object.keys(NOTE_TABLE));
  expect(new Set(ANSWERS).size).toBe(ANSWERS.length);
});
