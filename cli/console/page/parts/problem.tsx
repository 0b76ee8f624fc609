/** One problem with its cause, what shoal has done, and the way to the logs or the screen that tell more. */
import './problem.css';
import type { Problem } from '../../../../protocol/base/contract/problems.ts';
import { links } from '../frame/links.ts';
import { Command, Sentence } from './command.tsx';
import { FailoverButton } from './failover.tsx';
import { Notice } from './state.tsx';

const LINKS: Record<Problem['subject']['type'], (name: string) => string> = {
  host: links.host,
  service: links.service,
  domain: (name) => links.domains({ name }),
  target: () => links.alerts(),
  backup: () => links.volumes(),
  stack: links.stack,
  drill: links.stack,
  volume: () => links.volumes(),
};

/** Returns the address that shows what the problem's command would. */
export function screenOf({ subject: { type, name }, command }: Problem): string | undefined {
  const [, verb, ...words] = command.split(' ');
  if (verb === 'logs') return links.logs({ of: words.at(-1) });
  // The alerts have the buttons that keep or undo a failover.
  if (type === 'stack') return links.alerts();
  if (verb === 'volume') return links.volumes();
  const tab = type === 'service' && { why: 'placement', top: 'usage', history: 'versions' }[verb ?? ''];
  return tab ? links.service(name, tab) : LINKS[type]?.(name);
}

export function ProblemNotice({ trouble }: { trouble: Problem }) {
  const { severity, text, cause, done, command, mutedUntil, failover } = trouble;
  return (
    <Notice tone={severity === 'critical' ? 'bad' : 'warn'}>
      <div class="trouble-notice">
        <div>
          <strong>
            <a href={screenOf(trouble)}>{text}</a>
          </strong>
          {[cause, done, mutedUntil && `muted until ${new Date(mutedUntil).toLocaleString()}`].map(
            (line) =>
              line && (
                <p key={line}>
                  <Sentence text={line} />
                </p>
              ),
          )}
        </div>
        {failover && (
          <div class="row">
            {failover.actions.map((action) => (
              <FailoverButton key={action} stack={failover.stack} action={action} />
            ))}
          </div>
        )}
        <Command words={command} />
      </div>
    </Notice>
  );
}
