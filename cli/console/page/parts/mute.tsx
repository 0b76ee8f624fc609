/** The button that mutes the alerts of a problem, or unmutes them. */
import { useState } from 'preact/hooks';
import type { Problem } from '../../../../protocol/base/contract/problems.ts';
import { call } from '../connection/index.ts';
import { Button, Field } from './button.tsx';
import { Confirm } from './dialog.tsx';

const HOURS = { '1h': 1, '1d': 24, '7d': 168, '30d': 720 };
const WORDS = { '1h': 'an hour', '1d': 'a day', '7d': 'a week', '30d': '30 days' };

export function MuteButton({ problem: { kind, subject, text, mutedUntil } }: { problem: Problem }) {
  const [verb, setVerb] = useState<'Mute' | 'Unmute' | null>(null);
  const [period, setPeriod] = useState<keyof typeof HOURS>('1d');
  const name = `${kind}:${subject.name}`;
  const offered = mutedUntil ? 'Unmute' : 'Mute';
  const isMute = verb === 'Mute';
  return (
    <>
      <Button changes="admin" aria-label={`${offered} ${name}`} onClick={() => setVerb(offered)}>
        {offered}
      </Button>
      {verb && (
        <Confirm
          title={`${verb} this problem?`}
          verb={verb}
          command={['shoal', 'alerts', verb.toLowerCase(), name, ...(isMute ? ['--for', period] : [])]}
          run={() =>
            call('POST /alerts/mute', { body: { name, forMs: isMute ? HOURS[period] * 3_600_000 : 0 } })
          }
          onClose={() => setVerb(null)}
        >
          <p>
            {isMute ? 'No alerts are sent about' : 'Alerts are sent again about'} this problem: {text}.
          </p>
          {isMute && (
            <Field label="For">
              <select
                value={period}
                onChange={({ currentTarget }) => setPeriod(currentTarget.value as typeof period)}
              >
                {Object.entries(WORDS).map(([key, words]) => (
                  <option key={key} value={key}>
                    {words}
                  </option>
                ))}
              </select>
            </Field>
          )}
        </Confirm>
      )}
    </>
  );
}
