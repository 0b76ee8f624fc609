/** Shows the progress or the result of a service's latest change. */
import { useEffect, useState } from 'preact/hooks';
import type { FailedOutput } from '../../../../protocol/base/contract/streams.ts';
import { distinctFailedOutputs, failedOutputTitle } from '../../../../protocol/base/wait/failed-output.ts';
import { call, mesh } from '../connection/index.ts';
import { Age, Button, Notice, Sentence, type Tone } from '../parts/index.ts';
import './actions.css';
import { dismiss, isStillTrue, type Outcome, outcomes } from './outcome-store.ts';

const STATES: Record<Outcome['state'], [Tone, string]> = {
  waiting: ['busy', 'in progress'],
  done: ['ok', 'done'],
  failed: ['bad', 'failed'],
  late: ['warn', 'not done'],
};

function useOutputs(requests: Outcome['requests']): FailedOutput[] {
  const asked = JSON.stringify(requests);
  const [found, setFound] = useState({ asked, outputs: [] as FailedOutput[] });
  useEffect(() => {
    const answers = requests.map((one) =>
      call('GET /services/:service/failed-output', one).catch(() => null),
    );
    void Promise.all(answers).then((all) =>
      setFound({ asked, outputs: distinctFailedOutputs(all.map((answer) => answer?.data)) }),
    );
  }, [asked]);
  return found.asked === asked ? found.outputs : [];
}

export function OutcomeOf({ id }: { id: string }) {
  const outcome = outcomes.value.get(id);
  const outputs = useOutputs(outcome?.requests ?? []);
  if (!outcome || !isStillTrue(outcome, mesh.value?.services ?? [])) return null;
  const { change, state, lines, notes, at } = outcome;
  const [tone, word] = STATES[state];
  return (
    <Notice tone={tone}>
      <div class="outcome">
        <div>
          <strong>{`${change.title}: ${word}`}</strong>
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
