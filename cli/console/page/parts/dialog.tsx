/** Modal dialogs, and the confirmation that comes before every change. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import type { ConfirmOption, Finding } from '../../../../protocol/base/contract/findings.ts';
import { Button } from './button.tsx';
import { Command, Sentence } from './command.tsx';
import { Notice } from './state.tsx';
import { messageOf } from './words.ts';

const SETTLE_MS = 2_000;

interface DialogProps {
  title: string;
  onClose: () => void;
  isWide?: boolean;
  children?: ComponentChildren;
}

/**
 * The dialog is open for as long as it is mounted. The focus begins in its first field, and returns to the
 * opener.
 */
export function Dialog({ title, onClose, isWide, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const [dialog, opener] = [element.current!, document.activeElement];
    dialog.showModal();
    (dialog.querySelector<HTMLElement>('input, select, textarea') ?? dialog).focus();
    const main = document.querySelector('main');
    const isUsable = () =>
      opener instanceof HTMLElement && opener.matches(':enabled, a') && opener.isConnected;
    return () => {
      queueMicrotask(() => (isUsable() ? (opener as HTMLElement) : main)?.focus({ preventScroll: true }));
      // The change may disable or remove its button a moment later.
      setTimeout(
        () => document.activeElement === document.body && main?.focus({ preventScroll: true }),
        SETTLE_MS,
      );
    };
  }, []);
  return (
    <dialog
      ref={element}
      tabIndex={-1}
      class={isWide ? 'dialog is-wide' : 'dialog'}
      aria-label={title}
      onClose={onClose}
    >
      <header>
        <h2>{title}</h2>
        <Button kind="quiet" icon="close" aria-label="Close" onClick={onClose} />
      </header>
      {children}
    </dialog>
  );
}

export interface ConfirmProps extends DialogProps {
  /** the label of the button that makes the change */
  verb: string;
  /** the command that does the same */
  command: string[] | string;
  /** `query` confirms the findings that the dialog shows */
  run: (query: ConfirmOption) => Promise<unknown>;
  isDanger?: boolean;
  isReady?: boolean;
  /** what a dry run has found to need consent */
  asked?: Finding[];
}

/**
 * The children say what will happen. The dialog closes once `run` has succeeded, and else shows its error.
 * If the agent wants consent, the dialog shows what it has found, and the next click confirms just that.
 */
export function Confirm({
  verb,
  command,
  run,
  isDanger,
  isReady = true,
  asked = [],
  children,
  ...dialog
}: ConfirmProps) {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState('');
  const [refused, setRefused] = useState<Finding[]>([]);
  const findings = [...new Map([...asked, ...refused].map((one) => [one.id, one])).values()];
  const submit = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setError('');
    try {
      await run(findings.length > 0 ? { confirm: findings.map(({ id }) => id).join(',') } : {});
      dialog.onClose();
    } catch (failure) {
      const { kind, findings: more = [] }: Partial<Failure> = Object(failure);
      if (kind === 'unconfirmed') setRefused([...refused, ...more]);
      else setError(messageOf(failure));
      setBusy(false);
    }
  };
  return (
    <Dialog {...dialog}>
      <form onSubmit={submit} onChange={() => setRefused([])}>
        {children}
        <div class="field">
          <small>Equivalent command</small>
          <Command words={command} />
        </div>
        <footer>
          {findings.length > 0 && (
            <Notice tone="warn">
              {findings.map(({ id, text }) => (
                <p key={id}>
                  <Sentence text={text} />
                </p>
              ))}
            </Notice>
          )}
          {error && (
            <Notice tone="bad">
              <Sentence text={error} />
            </Notice>
          )}
          <Button onClick={dialog.onClose}>Cancel</Button>
          <Button
            type="submit"
            kind={isDanger || findings.length > 0 ? 'danger' : 'primary'}
            changes
            disabled={isBusy || !isReady}
          >
            {findings.length > 0 ? `${verb} anyway` : verb}
          </Button>
        </footer>
      </form>
    </Dialog>
  );
}
