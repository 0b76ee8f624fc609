/**
 * Shows what the loss or the drain of hosts would do: as a panel of the map, and in the confirmation of a
 * drain.
 */
import { useMemo } from 'preact/hooks';
import type {
  Outage,
  WhatIfCase,
  WhatIfReport,
  WhatIfTask,
} from '../../../../../protocol/base/contract/whatif.ts';
import { caseSummary, notesOf, scenarioText, WHATIF_HEADINGS } from '../../../../base/words/whatif-words.ts';
import { mesh } from '../../connection/index.ts';
import { address, changeQuery } from '../../frame/links.ts';
import {
  Button,
  Command,
  Dialog,
  Failed,
  isLive,
  Loading,
  links,
  Notice,
  now,
  Sentence,
  State,
  type Tone,
  useCall,
} from '../../parts/index.ts';
import './whatif.css';

interface Question {
  lose?: string[];
  drain?: string[];
}

const TONES: Record<WhatIfTask['outcome'], Tone> = {
  'no-host': 'bad',
  data: 'warn',
  paused: 'warn',
  waits: 'warn',
  moves: 'ok',
  ends: 'idle',
};
const LOOK_EVERY_MS = 3_000;

export function WhatIfPanel({ host, onClose }: { host: string; onClose: () => void }) {
  const { query } = address.value;
  const kind = query.has('drain') ? 'drain' : 'lose';
  const more = query.get('with')?.split(',') ?? [];
  const hosts = [host, ...more];
  const question = { [kind]: hosts };
  const others = (mesh.value?.hosts ?? [])
    .filter(
      ({ name, site, state }) =>
        name !== host && `site:${site}` !== host && state !== 'failed' && state !== 'left',
    )
    .map(({ name }) => name);
  const toggle = (name: string) =>
    changeQuery({
      with: (more.includes(name) ? more.filter((one) => one !== name) : [...more, name]).join(),
    });
  return (
    <Dialog
      title={`What if ${host.replace(/^site:/, 'site ')} were ${kind === 'lose' ? 'lost' : 'drained'}?`}
      onClose={onClose}
      isWide
    >
      <div class="whatif-choices">
        <div class="row">
          <Button aria-pressed={kind === 'lose'} onClick={() => changeQuery({ drain: false })}>
            Lost
          </Button>
          <Button aria-pressed={kind === 'drain'} onClick={() => changeQuery({ drain: true })}>
            Drained
          </Button>
        </div>
        {others.length > 0 && (
          <fieldset class="row" aria-label="Additional hosts">
            <span class="muted">together with</span>
            {others.map((name) => (
              <Button key={name} aria-pressed={more.includes(name)} onClick={() => toggle(name)}>
                {name}
              </Button>
            ))}
          </fieldset>
        )}
      </div>
      <WhatIfResult {...question} />
      <div class="field">
        <small>Nothing is changed. Equivalent command</small>
        <Command words={['shoal', 'whatif', `--${kind}`, hosts.join(',')]} />
      </div>
    </Dialog>
  );
}

/** Asks again when tasks or hosts have changed, but not for each step of a long update. */
export function WhatIfResult({ lose = [], drain = [] }: Question) {
  const seen = useMemo(() => {
    const { hosts = [], tasks = [] } = mesh.peek() ?? {};
    return [
      hosts.map(({ id, state, availability }) => id + state + availability).join(),
      tasks.map(({ name, host, state }) => name + host + state).join(),
    ];
  }, [Math.floor(now.value / LOOK_EVERY_MS)]);
  const { data, error, reload } = useCall('POST /whatif', { body: { lose, drain } }, seen);
  if (error) return <Failed error={error} retry={reload} />;
  const [one] = data?.cases ?? [];
  return data && one ? <Answer answer={data} one={one} /> : <Loading />;
}

function toneOf({ fits, today, notes }: WhatIfReport, { tasks, dark, isTight }: WhatIfCase): Tone {
  if (!fits) return 'bad';
  const isTroubled = [...tasks, ...today.tasks].some(
    ({ outcome, why }) => TONES[outcome] === 'warn' || (outcome === 'moves' && why),
  );
  return isTight || isTroubled || dark.length + today.dark.length + notes.length > 0 || !isLive.value
    ? 'warn'
    : 'ok';
}

function Answer({ answer, one }: { answer: WhatIfReport; one: WhatIfCase }) {
  const notes = [...notesOf(one), ...answer.notes];
  const groups = Object.entries(WHATIF_HEADINGS) as [WhatIfTask['outcome'], string][];
  return (
    <div class="whatif">
      <Notice tone={toneOf(answer, one)}>
        {scenarioText(one)}, {caseSummary(one, answer)}.{!isLive.value && ' This answer may be out of date.'}
      </Notice>
      <Darkness title="Would be unavailable" dark={one.dark} />
      {groups.map(([outcome, title]) => (
        <Tasks
          key={outcome}
          title={title}
          tone={TONES[outcome]}
          tasks={one.tasks.filter((task) => task.outcome === outcome)}
        />
      ))}
      <Tasks title="Already waiting now" tone="warn" tasks={answer.today.tasks} />
      <Darkness title="Already unavailable now" dark={answer.today.dark} />
      {notes.length > 0 && (
        <ul class="whatif-notes muted">
          {notes.map((note) => (
            <li key={note}>{note}</li>
          ))}
        </ul>
      )}
    </div>
  );
}

const Tasks = ({ title, tone, tasks }: { title: string; tone: Tone; tasks: WhatIfTask[] }) =>
  tasks.length === 0 ? null : (
    <section aria-label={title}>
      <h3>
        <State tone={tone}>{title}</State>
      </h3>
      <ul>
        {tasks.map(({ task, service, from, to, why }) => (
          <li key={task}>
            <a href={links.service(service)}>{task}</a>
            <span>
              {to && `${from ? `from ${from} ` : ''}to `}
              {to && <strong>{to}</strong>}
              {why && (to ? <State tone="warn">{why}</State> : <Sentence text={why} />)}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );

const Darkness = ({ title, dark }: { title: string; dark: Outage[] }) =>
  dark.length === 0 ? null : (
    <section aria-label={title}>
      <h3>
        <State tone={dark.every(({ isBrief }) => isBrief) ? 'warn' : 'bad'}>{title}</State>
      </h3>
      <ul>
        {dark.map(({ type, name, service, isBrief }) => (
          <li key={type + name + service}>
            <a href={links.service(service)}>{name}</a>
            <span>
              {type === 'service' ? type : `${type} of ${service}`},{' '}
              {isBrief ? 'until its replacement runs' : 'stays unavailable'}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
