/** Commands: a line that can be copied, and commands within a sentence. */
import { useState } from 'preact/hooks';
import { Button } from './button.tsx';
import { commandLine } from './words.ts';

/** A list of words is quoted for the shell. A string is shown as it is. */
export function Command({ words }: { words: string[] | string }) {
  const line = typeof words === 'string' ? words : commandLine(words);
  const [copied, setCopied] = useState('');
  const copy = () => navigator.clipboard.writeText(line).then(() => setCopied(line));
  return (
    <div class="command">
      <code>{line}</code>
      <Button
        kind="quiet"
        icon={copied === line ? 'check' : 'copy'}
        aria-label={copied === line ? 'Copied' : 'Copy the command'}
        onClick={copy}
      />
    </div>
  );
}

/** Keeps names and ports in one piece. Browsers would break the line at their hyphens. */
export const NoWrapWords = ({ text }: { text: string }) => (
  <>
    {text.split(/( )/).map((word, at) =>
      word.includes('-') ? (
        <span key={at} class="unbroken">
          {word}
        </span>
      ) : (
        word
      ),
    )}
  </>
);

/** A sentence of the agent, which marks commands with backticks. */
export const Sentence = ({ text }: { text: string }) => (
  <>
    {text.split('`').map((part, at) =>
      at % 2 === 1 ? (
        <code key={at}>
          <NoWrapWords text={part} />
        </code>
      ) : (
        <NoWrapWords key={at} text={part} />
      ),
    )}
  </>
);

/** The syntax of a command or of a line of a compose file. Only sentences have backticks. */
const PASTABLE = /^(shoal|[\w.-]+:) [^`]*$/;

/** Advice gets a copy button only if all of it can be pasted. */
export const Advice = ({ text }: { text: string }) =>
  PASTABLE.test(text) ? (
    <Command words={text} />
  ) : (
    <p class="advice muted">
      <Sentence text={text} />
    </p>
  );
