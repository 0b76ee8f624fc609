/** One trouble with its cause, what shoal has done, and the command that tells more. */
import './trouble.css';
import type { Trouble } from '../../../../protocol/contract/troubles.ts';
import { Command, Sentence } from './command.tsx';
import { Notice } from './state.tsx';

export const TroubleNotice = ({
  trouble: { severity, text, cause, done, command, mutedUntil },
}: {
  trouble: Trouble;
}) => (
  <Notice tone={severity === 'critical' ? 'bad' : 'warn'}>
    <div class="trouble-notice">
      <div>
        <strong>{text}</strong>
        {[cause, done, mutedUntil && `muted until ${new Date(mutedUntil).toLocaleString()}`].map(
          (line) =>
            line && (
              <p key={line}>
                <Sentence text={line} />
              </p>
            ),
        )}
      </div>
      <Command words={command} />
    </div>
  </Notice>
);
