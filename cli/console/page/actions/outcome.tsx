/** Shows the progress or the result of a service's latest change. */
import { failedOutputTitle } from '../../../../protocol/base/wait/failed-output.ts';
import { Age, Button, Notice, Sentence, type Tone } from '../parts/index.ts';
import './actions.css';
import { dismiss, type Outcome, outcomes } from './outcomes.ts';

const STATES: Record<Outcome['state'], [Tone, string]> = {
  waiting: ['busy', 'in progress'],
  done: ['ok', 'done'],
  failed: ['bad', 'failed'],
  late: ['warn', 'not done'],
};

export function OutcomeOf({ id }: { id: string }) {
  const outcome = outcomes.value.get(id);
  if (!outcome) return null;
  const { title, state, lines, notes, outputs, at } = outcome;
  const [tone, word] = STATES[state];
  return (
    <Notice tone={tone}>
      <div class="outcome">
        <div>
          <strong>{`${title}: ${word}`}</strong>
          {[...lines, ...notes.map((note) => `Note: ${note}`)].map((line) => (
            <p key={line}>
              <Sentence text={line} />
            </p>
          ))}
          {outputs.map((output) => (
            <figure key={output.task}>
              <figcaption>
                <Sentence text={failedOutputTitle(output)} />
              </figcaption>
              <pre>{output.lines.join('\n')}</pre>
            </figure>
          ))}
        </div>
        {state !== 'waiting' && (
          <span class="outcome-end" aria-live="off">
            <Age at={at} />
            <Button kind="quiet" icon="close" aria-label="Dismiss" onClick={() => dismiss(id)} />
          </span>
        )}
      </div>
    </Notice>
  );
}
