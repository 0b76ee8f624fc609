/** Shows the current problems and the targets of alerts. The console never gets the address of a target. */

import { useState } from 'preact/hooks';
import type { AlertTestResult, ListedAlertTarget } from '../../../../../protocol/base/contract/notify.ts';
import { durationText } from '../../../../../protocol/base/text/duration-text.ts';
import { call } from '../../connection/index.ts';
import {
  Age,
  Button,
  type Column,
  Confirm,
  count,
  Empty,
  Failed,
  Loading,
  listed,
  Notice,
  now,
  Page,
  Problems,
  problemGroups,
  Section,
  Sentence,
  State,
  Table,
  useCall,
} from '../../parts/index.ts';

/** The stream of the state has no targets, so the screen asks again after this time. */
const REFRESH_MS = 5000;
const PAUSE_MS = 3_600_000;

const EFFECTS = {
  Test: 'The host that the console is connected to sends one test message.',
  Pause: 'The target gets no alerts for an hour. Then it is notified of the remaining problems.',
  Resume: 'The target gets alerts again, and is notified of the remaining problems.',
};
type Verb = keyof typeof EFFECTS;

function Status({ pausedUntil, error, waiting, exposedTo }: ListedAlertTarget) {
  return (
    <div>
      {pausedUntil !== null && <State tone="warn">paused for {durationText(pausedUntil - now.value)}</State>}
      {pausedUntil === null && <State tone={error ? 'bad' : 'ok'}>{error ?? 'active'}</State>}
      {waiting > 0 && <div class="muted">{count(waiting, 'message')} to be sent</div>}
      {exposedTo.length > 0 && (
        <div>
          <State tone="bad">
            {listed(exposedTo)} could read this target's address before being removed from the mesh: replace
            the address
          </State>
        </div>
      )}
    </div>
  );
}

const COLUMNS: Column<ListedAlertTarget>[] = [
  { title: 'Name', cell: ({ name }) => <strong>{name}</strong> },
  {
    title: 'Kind',
    isMinor: true,
    cell: ({ kind, everyMs }) => (everyMs ? `${kind}, every ${durationText(everyMs)}` : kind),
  },
  { title: 'State', cell: (target) => <Status {...target} /> },
  { title: 'Last alert', isMinor: true, cell: ({ lastSentAt }) => lastSentAt && <Age at={lastSentAt} /> },
];

const verbsOf = ({ kind, pausedUntil }: ListedAlertTarget): Verb[] =>
  kind === 'watcher' ? ['Test'] : ['Test', pausedUntil === null ? 'Pause' : 'Resume'];

function Targets() {
  const { data, error, reload } = useCall('GET /notify', {}, [Math.floor(now.value / REFRESH_MS)]);
  const [asked, setAsked] = useState<{ verb: Verb; name: string } | null>(null);
  const [tested, setTested] = useState<AlertTestResult[]>([]);
  const run = async (verb: Verb, names: string[]) => {
    if (verb === 'Test') setTested((await call('POST /notify/test', { body: { names } })).data);
    else await call('POST /notify/pause', { body: { names, forMs: verb === 'Pause' ? PAUSE_MS : 0 } });
    reload();
  };
  const buttons = (target: ListedAlertTarget) => (
    <div class="row">
      {verbsOf(target).map((verb) => (
        <Button
          key={verb === 'Test' ? verb : 'Pause'}
          changes
          aria-label={`${verb} ${target.name}`}
          onClick={() => setAsked({ verb, name: target.name })}
        >
          {verb}
        </Button>
      ))}
    </div>
  );
  return (
    <Section title="Targets" note="their addresses are never shown">
      {tested.map(({ name, error }) => (
        <Notice key={name} tone={error ? 'bad' : 'ok'}>
          <Sentence
            text={error ? `the test of ${name} has failed: ${error}` : `the test message was sent to ${name}`}
          />
        </Notice>
      ))}
      {error && <Failed error={error} retry={reload} />}
      {!error && !data && <Loading />}
      {data && (
        <Table
          label="Targets"
          rows={data}
          keyOf={({ name }) => name}
          columns={[...COLUMNS, { title: '', cell: buttons }]}
          empty={<Empty title="No alert targets" command={['shoal', 'notify', 'add']} />}
        />
      )}
      {asked && (
        <Confirm
          title={`${asked.verb} the target ${asked.name}?`}
          verb={`${asked.verb} the target`}
          command={['shoal', 'notify', asked.verb.toLowerCase(), asked.name]}
          run={() => run(asked.verb, [asked.name])}
          onClose={() => setAsked(null)}
        >
          <p>{EFFECTS[asked.verb]}</p>
        </Confirm>
      )}
    </Section>
  );
}

export function Screen() {
  return (
    <Page title="Alerts">
      <Section title="Current problems">
        {problemGroups.value.length === 0 && <Empty title="No problems" />}
        <Problems />
      </Section>
      <Targets />
    </Page>
  );
}
