/** Old and new values of settings, as `shoal deploy --dry-run` lists them. */

import { useState } from 'preact/hooks';
import type { Difference } from '../../../../protocol/base/contract/api.ts';
import { pinnedText } from '../../../../protocol/base/formats/image-name.ts';
import { HIDDEN } from '../../../../protocol/base/formats/passwords.ts';
import { isPrivateDifference } from '../../../../protocol/base/words/older.ts';
import { withoutPrivate } from '../../../base/words/differences.ts';
import { Button } from '../parts/index.ts';
import './actions.css';

export function Differences({ differences }: { differences: readonly Difference[] }) {
  const [showsValues, setShowsValues] = useState(false);
  if (differences.length === 0) return null;
  return (
    <>
      <dl class="differences">
        {differences
          .toSorted((a, b) => Number(b.key === 'image') - Number(a.key === 'image'))
          .map((one) => (showsValues ? one : withoutPrivate(one)))
          .map(({ key, before, after }) => {
            const shown = (value: string): string => (key === 'image' ? pinnedText(value) : value);
            return (
              <div key={key}>
                <dt>{key}</dt>
                <dd>
                  {before !== null && before !== after && <del>{shown(before)}</del>}
                  {after !== null && (
                    <ins>
                      {before === after
                        ? `another value ${after === HIDDEN ? HIDDEN : '(too long to show)'}`
                        : shown(after)}
                    </ins>
                  )}
                </dd>
              </div>
            );
          })}
      </dl>
      {differences.some(isPrivateDifference) && (
        <div>
          <Button changes="admin" onClick={() => setShowsValues(!showsValues)}>
            {showsValues ? 'Hide values' : 'Show values'}
          </Button>
        </div>
      )}
    </>
  );
}
