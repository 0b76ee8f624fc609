/** The shell screen: a terminal in a task. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { link, mesh } from '../../connection/index.ts';
import {
  Button,
  Empty,
  Failed,
  Loading,
  links,
  Notice,
  Page,
  type ScreenProps,
  State,
} from '../../parts/index.ts';
import type { ShellState } from './session.ts';
import './shell.css';

export function Screen({ name }: ScreenProps) {
  const service = mesh.value?.tasks.find((task) => task.name === name)?.service;
  return (
    <Page
      title={name}
      kind="Shell"
      crumbs={service ? [{ label: service, href: links.service(service) }] : []}
      actions={
        <a class="button" href={links.logs({ of: name })}>
          Logs
        </a>
      }
      fills
    >
      <Allowed target={name} />
    </Page>
  );
}

function Allowed({ target }: { target: string }) {
  const [attempt, setAttempt] = useState(0);
  if (!mesh.value) return <Loading />;
  if (link.value.isReadOnly)
    return (
      <Empty title="This console is read-only" command={['shoal', 'exec', '-it', target, 'sh']}>
        A shell can change anything in its task. Start the console without --read-only, or use the command
        line.
      </Empty>
    );
  return <Shell key={`${target}/${attempt}`} target={target} again={() => setAttempt(attempt + 1)} />;
}

function Shell({ target, again }: { target: string; again(): void }) {
  const box = useRef<HTMLDivElement>(null);
  const [state, setState] = useState<ShellState>({ is: 'opening' });
  useEffect(() => {
    const opened = import('./session.ts')
      .then(({ openShell }) => box.current && openShell(box.current, target, setState))
      .catch((error: Error) => setState({ is: 'refused', error }));
    return () => void opened.then((close) => close?.());
  }, [target]);
  const isOver = state.is === 'ended' || state.is === 'lost';
  return (
    <>
      <Remark state={state} target={target} again={again} />
      <div class="shell" hidden={state.is === 'refused' || state.is === 'no-shell'}>
        <div class="shell-terminal mono" ref={box} />
        <div class="shell-foot">
          <span role="status">
            <Status state={state} />
          </span>
          {isOver ? (
            <Button kind="primary" changes onClick={again}>
              Open a new shell
            </Button>
          ) : (
            <span class="muted">
              <kbd>Shift</kbd> + <kbd>Tab</kbd> leaves the terminal
            </span>
          )}
        </div>
      </div>
    </>
  );
}

function Status({ state }: { state: ShellState }) {
  if (state.is === 'open') return <State tone="ok">connected</State>;
  if (state.is === 'lost') return <State tone="bad">connection lost</State>;
  if (state.is !== 'ended') return <State tone="busy">connecting</State>;
  return <State tone={state.code === 0 ? 'idle' : 'warn'}>exited with code {state.code}</State>;
}

function Remark({ state, target, again }: { state: ShellState; target: string; again(): void }) {
  if (state.is === 'refused') return <Failed error={state.error} retry={again} />;
  if (state.is === 'no-shell')
    return (
      <Empty title="This image has no shell" command={['shoal', 'exec', target, 'PROGRAM']}>
        The container has no sh. Run one of its own programs, or copy files out of it with shoal cp.
      </Empty>
    );
  if (state.is === 'lost')
    return (
      <Notice tone="bad">
        The shell was disconnected: {state.error.message}. Its last command may still be running.
      </Notice>
    );
  if (state.is !== 'open' || state.hasTerminal) return null;
  return (
    <Notice tone="idle">
      This task is a plain process and has no terminal. Enter sends a line; editors and Ctrl+C do not work.
    </Notice>
  );
}
