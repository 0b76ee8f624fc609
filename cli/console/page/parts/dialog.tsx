/** Modal dialogs, and the confirmation that comes before every change. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Button } from './button.tsx';
import { Command, Sentence } from './command.tsx';
import { Notice } from './state.tsx';
import { messageOf } from './words.ts';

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
    return () => queueMicrotask(() => opener instanceof HTMLElement && opener.focus());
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

interface ConfirmProps extends DialogProps {
  /** the label of the button that makes the change */
  verb: string;
  /** the command that does the same */
  command: string[] | string;
  run: () => Promise<unknown>;
  isDanger?: boolean;
  isReady?: boolean;
}

/**
 * The children say what will happen. The dialog closes once `run` has succeeded, and else shows its error.
 */
export function Confirm({ verb, command, run, isDanger, isReady = true, children, ...dialog }: ConfirmProps) {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState('');
  const submit = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setError('');
    try {
      await run();
      dialog.onClose();
    } catch (failure) {
      setError(messageOf(failure));
      setBusy(false);
    }
  };
  return (
    <Dialog {...dialog}>
      <form onSubmit={submit}>
        {children}
        <div class="field">
          <small>Equivalent command</small>
          <Command words={command} />
        </div>
        {error && (
          <Notice tone="bad">
            <Sentence text={error} />
          </Notice>
        )}
        <footer>
          <Button onClick={dialog.onClose}>Cancel</Button>
          <Button type="submit" kind={isDanger ? 'danger' : 'primary'} changes disabled={isBusy || !isReady}>
            {verb}
          </Button>
        </footer>
      </form>
    </Dialog>
  );
}
