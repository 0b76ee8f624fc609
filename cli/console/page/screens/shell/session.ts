/** Connects xterm.js to a shell in a task. The shell screen loads this file when it opens one. */
import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import '@xterm/xterm/css/xterm.css';
import { shell } from '../../connection/index.ts';

export type ShellState =
  | { is: 'opening' | 'no-shell' }
  | { is: 'open'; hasTerminal: boolean }
  | { is: 'ended'; code: number }
  | { is: 'refused' | 'lost'; error: Error };

const WITH_TERMINAL = ['sh', '-c', 'if command -v bash >/dev/null; then exec bash; else exec sh; fi'];
/** Without a terminal there is no job control, and `+m` keeps the shell from complaining about that. */
const WITHOUT_TERMINAL = ['sh', '-i', '+m'];
/** The first output of a command that could not start, as agent/drivers/engine/docker/exec.ts words it. */
const NO_SHELL = /^sh: there is no such command/;
const NO_TERMINALS = /engine has no terminals/;
/** Output beyond this many bytes that the terminal has not drawn yet is left out. */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;
const LEFT_OUT = '\r\n[output was dropped: it came faster than the terminal can draw]\r\n';

/** Opens a terminal inside `box`, and a shell in it. The returned function closes both. */
export function openShell(box: HTMLElement, target: string, tell: (state: ShellState) => void): () => void {
  const { terminal, dispose } = terminalIn(box);
  const draw = drawerOf(terminal);
  let first: string | null = null;
  let type = (_: string): void => undefined;
  let session: ReturnType<typeof shell>;

  function finish(state: ShellState): void {
    type = () => undefined;
    terminal.options.disableStdin = true;
    terminal.write('\u001b[?25l');
    tell(state);
  }

  function begin(tty: boolean): void {
    const size = { columns: terminal.cols, rows: terminal.rows };
    const how = tty
      ? { command: WITH_TERMINAL, env: ['TERM=xterm-256color'], size }
      : { command: WITHOUT_TERMINAL };
    const data = (bytes: Uint8Array): void => {
      if (first === null) tell({ is: 'open', hasTerminal: tty });
      first ??= new TextDecoder().decode(bytes.subarray(0, 100));
      draw(bytes);
    };
    const end = (result: number | Error): void => {
      if (typeof result === 'number')
        finish(NO_SHELL.test(first ?? '') ? { is: 'no-shell' } : { is: 'ended', code: result });
      else if (tty && NO_TERMINALS.test(result.message)) begin(false);
      else finish({ is: first === null ? 'refused' : 'lost', error: result });
    };
    session = shell({ target, tty, input: true, ...how }, { data, end });
    const send = (text: string): void => session.write(text);
    type = tty ? send : typedLines((text) => terminal.write(text), send);
    terminal.options.convertEol = !tty;
  }

  begin(true);
  terminal.onData((typed) => type(typed));
  terminal.onResize(({ cols, rows }) => session.resize(cols, rows));
  terminal.attachCustomKeyEventHandler((event) => isForShell(event, terminal));
  terminal.focus();
  return () => {
    session.close();
    dispose();
  };
}

/** Leaves keys to the browser: Shift+Tab to move the focus out, and Ctrl+C to copy a selection. */
function isForShell({ key, shiftKey, ctrlKey }: KeyboardEvent, terminal: Terminal): boolean {
  if (terminal.options.disableStdin || (key === 'Tab' && shiftKey)) return false;
  return !(ctrlKey && key === 'c' && terminal.hasSelection());
}

function drawerOf(terminal: Terminal): (bytes: Uint8Array) => void {
  let waiting = 0;
  let isLeavingOut = false;
  return (bytes) => {
    const isFull = waiting > MAX_WAITING_BYTES;
    if (isFull && !isLeavingOut) terminal.write(LEFT_OUT);
    isLeavingOut = isFull;
    if (isFull) return;
    waiting += bytes.length;
    terminal.write(bytes, () => {
      waiting -= bytes.length;
    });
  };
}

/** Makes a terminal that takes the size, font and colours of its box. */
function terminalIn(box: HTMLElement): { terminal: Terminal; dispose(): void } {
  const style = getComputedStyle(box);
  const terminal = new Terminal({
    fontFamily: style.fontFamily,
    fontSize: 13,
    lineHeight: 1.2,
    scrollback: 5_000,
    minimumContrastRatio: 4.5,
  });
  const paint = (): void => {
    const { color, backgroundColor: background } = style;
    terminal.options.theme = {
      foreground: color,
      background,
      cursor: color,
      cursorAccent: background,
      selectionBackground: '#8888',
    };
  };
  const fit = new FitAddon();
  const sizes = new ResizeObserver(() => fit.fit());
  const scheme = matchMedia('(prefers-color-scheme: dark)');
  paint();
  terminal.loadAddon(fit);
  terminal.open(box);
  fit.fit();
  sizes.observe(box);
  scheme.addEventListener('change', paint);
  return {
    terminal,
    dispose() {
      sizes.disconnect();
      scheme.removeEventListener('change', paint);
      terminal.dispose();
    },
  };
}

const BACKSPACE = '\u007f';
const INTERRUPT = '\u0003';
const END = '\u0004';

/**
 * Edits a line as a terminal's driver would, for a shell that runs without a terminal. Returns a function
 * that takes typed text. `echo` shows it, and `send` gets each finished line.
 */
function typedLines(echo: (text: string) => void, send: (line: string) => void): (typed: string) => void {
  let line: string[] = [];
  const finish = (text: string): void => {
    echo('\r\n');
    send(`${text}\n`);
    line = [];
  };
  return (typed) => {
    // Arrows and function keys come as escape sequences, which mean nothing here.
    if (typed.startsWith('\u001b')) return;
    for (const character of typed) {
      if (character === '\r') finish(line.join(''));
      else if (character === INTERRUPT) finish('');
      else if (character === END && line.length === 0) finish('exit');
      else if (character === BACKSPACE) echo(line.pop() ? '\b \b' : '');
      else if (character >= ' ') {
        line.push(character);
        echo(character);
      }
    }
  };
}
