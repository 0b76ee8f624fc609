/** How a deploy or a version has ended, and what its author has said about it. */
import type { DeployVerdict } from '../../../../protocol/base/contract/results.ts';
import { failureCauseOf, type Shipped, shownVerdictOf, verdictText } from '../../../base/words/shipment.ts';
import { State } from './state.tsx';
import type { Tone } from './tones.ts';

const TONES: Record<DeployVerdict, Tone> = {
  open: 'busy',
  worked: 'ok',
  undone: 'warn',
  failed: 'bad',
  replaced: 'idle',
};

export function DeployState({ shipped }: { shipped: Shipped }) {
  const verdict = shownVerdictOf(shipped);
  return verdict ? <State tone={TONES[verdict]}>{verdictText(verdict)}</State> : null;
}

export function Shipment({ shipped }: { shipped: Shipped }) {
  const { commit, message } = shipped;
  const cause = failureCauseOf(shipped);
  return (
    <>
      {(commit || message) && (
        <div class="shipment">
          {commit && <code>{commit}</code>} {message && <bdi>{message}</bdi>}
        </div>
      )}
      {cause && <div class="shipment">Cause: {cause}</div>}
    </>
  );
}
