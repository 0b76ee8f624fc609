/** Laws of the list of changes, over generated pairs of specifications. */
import { expect, it } from 'vitest';
import { changeListOf, otherChangesOf } from '../../../protocol/base/words/older.ts';
import { describeSpecChanges, listChanges } from '../../../protocol/model/services/changes.ts';
import { specPairs } from './spec-pairs.ts';

const PAIRS = specPairs(500);

it.each(['replicas', 'started', 'stopped', 'domains', 'config', 'secret'])(
  'the words of an older agent give the kind %s where the comparison does',
  (kind) => {
    const isOfKind = (one: { kind: string }): boolean => one.kind === kind;
    const typed = PAIRS.map((pair) => listChanges(...pair).filter(isOfKind));
    expect(typed.flat()).not.toEqual([]);
    expect(
      PAIRS.map((pair) => changeListOf({ changes: describeSpecChanges(...pair) }).filter(isOfKind)),
    ).toEqual(typed);
  },
);

it('the kinds of a stored deploy win over its words', () => {
  expect(otherChangesOf({ rest: ['started'], restKinds: ['domains'] })).toMatchObject([{ kind: 'domains' }]);
  expect(otherChangesOf({ rest: ['started'], restKinds: undefined })).toMatchObject([{ kind: 'started' }]);
});
