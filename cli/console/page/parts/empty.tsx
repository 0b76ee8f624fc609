/** Placeholders for content that does not exist, has failed to load, or is loading. */
import type { ComponentChildren } from 'preact';
import { Button } from './button.tsx';
import { Command, Sentence } from './command.tsx';
import { Icon } from './icon.tsx';
import { State } from './state.tsx';
import { messageOf } from './words.ts';

interface EmptyProps {
  title: string;
  command?: string[];
  children?: ComponentChildren;
}

export const Empty = ({ title, command, children }: EmptyProps) => (
  <div class="empty">
    <strong>{title}</strong>
    {children && <div class="muted">{children}</div>}
    {command && <Command words={command} />}
  </div>
);

export const Failed = ({ error, retry }: { error: unknown; retry?: () => void }) => (
  <div class="empty tone-bad" role="alert">
    <Icon name="bad" />
    <strong>This could not be loaded</strong>
    <div class="muted">
      <Sentence text={messageOf(error)} />
    </div>
    {retry && <Button onClick={retry}>Try again</Button>}
  </div>
);

export const Loading = () => (
  <div class="empty loading" role="status">
    <State tone="busy">Loading</State>
  </div>
);
