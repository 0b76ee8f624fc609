/** The controls and states that the logs and the timeline share. */
import { Button, State } from '../../parts/index.ts';
import type { Reading } from './keep-open.ts';
import './streams.css';

export function ReadingStatus({ reading, isPaused }: { reading: Reading; isPaused: boolean }) {
  if (reading.is === 'broken') return <State tone="warn">interrupted</State>;
  if (reading.is === 'ended') return <State tone="idle">ended</State>;
  if (reading.is === 'opening') return <State tone="busy">reading</State>;
  return isPaused ? <State tone="idle">paused</State> : <State tone="ok">following</State>;
}

export const PauseButton = ({ isPaused, onClick }: { isPaused: boolean; onClick(): void }) => (
  <Button onClick={onClick}>{isPaused ? 'Follow' : 'Pause output'}</Button>
);

interface ChoiceProps {
  label: string;
  value: string;
  /** value and text of each option */
  options: readonly (readonly [string, string])[];
  onChange(value: string): void;
}

/** A filter with fixed choices. A value from the address that is not among them is shown too. */
export function Choice({ label, value, options, onChange }: ChoiceProps) {
  const all = options.some(([known]) => known === value) ? options : [...options, [value, value]];
  return (
    <select aria-label={label} value={value} onChange={(event) => onChange(event.currentTarget.value)}>
      {all.map(([each, text]) => (
        <option key={each} value={each}>
          {text}
        </option>
      ))}
    </select>
  );
}

export const SearchField = ({ label, value, onChange }: Omit<ChoiceProps, 'options'>) => (
  <input
    type="search"
    aria-label={label}
    placeholder={label}
    spellcheck={false}
    value={value}
    onInput={(event) => onChange(event.currentTarget.value)}
  />
);
