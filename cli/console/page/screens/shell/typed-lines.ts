/** Edits a line as a terminal's driver would, for a shell that runs without a terminal. */

const BACKSPACE = '\u007f';
const INTERRUPT = '\u0003';
const END = '\u0004';

/** Returns a function that takes typed text. `echo` shows it, and `send` gets each finished line. */
export function typedLines(
  echo: (text: string) => void,
  send: (line: string) => void,
): (typed: string) => void {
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
