/**
 * The buttons that fail a stack over, and keep or undo that. Each asks first, with the cost that the agent
 * has computed.
 */
import { useState } from 'preact/hooks';
import type { FailoverSubcommand } from '../../../../protocol/base/contract/failovers.ts';
import { call } from '../connection/index.ts';
import { Button } from './button.tsx';
import { Sentence } from './command.tsx';
import { Confirm } from './dialog.tsx';
import { Notice } from './state.tsx';
import { useCall } from './use-call.ts';
import { messageOf } from './words.ts';

const WORDS = {
  start: { verb: 'Fail over', title: 'Fail over', flags: [] },
  keep: { verb: 'Keep', title: 'Keep the failover of', flags: ['--keep'] },
  undo: { verb: 'Undo', title: 'Undo the failover of', flags: ['--undo'] },
};

function Question({
  stack,
  action,
  onClose,
}: {
  stack: string;
  action: FailoverSubcommand;
  onClose: () => void;
}) {
  const [force, setForce] = useState(false);
  const params = { stack };
  const { data: plan, error } = useCall('GET /failovers/:stack/plan', { params, query: { action } });
  const { verb, title, flags } = WORDS[action];
  const warning = error ? messageOf(error) : plan?.danger;
  return (
    <Confirm
      title={`${title} ${stack}`}
      verb={verb}
      command={['shoal', 'failover', stack, ...flags, ...(force ? ['--force'] : [])]}
      run={() => call('POST /failovers/:stack', { params, body: { action, force } })}
      onClose={onClose}
      isDanger={action !== 'keep'}
      isReady={plan !== undefined && (plan.danger === null || force)}
    >
      {plan && <p>{plan.cost}.</p>}
      {plan?.notes.map((note) => (
        <p key={note} class="muted">
          <Sentence text={note} />
        </p>
      ))}
      {warning && (
        <Notice tone="bad">
          <Sentence text={warning} />
        </Notice>
      )}
      {plan?.danger && (
        <label class="row">
          <input type="checkbox" checked={force} onChange={() => setForce(!force)} /> I accept that, or know
          that the other host is off
        </label>
      )}
    </Confirm>
  );
}

interface FailoverButtonProps {
  /** may also be the name of a service that has no stack */
  stack: string;
  action?: FailoverSubcommand;
  /** true: the label names the stack, since buttons of other stacks are beside it */
  isNamed?: boolean;
}

export function FailoverButton({ stack, action = 'start', isNamed }: FailoverButtonProps) {
  const [isOpen, setOpen] = useState(false);
  const { verb, title } = WORDS[action];
  return (
    <>
      <Button changes="admin" aria-label={`${title} ${stack}`} onClick={() => setOpen(true)}>
        {isNamed ? `${title} ${stack}` : verb}
      </Button>
      {isOpen && <Question stack={stack} action={action} onClose={() => setOpen(false)} />}
    </>
  );
}
