/** The drills of stacks: the last result, and a button that runs one now. */
import { signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { DrillInfo } from '../../../../../protocol/base/contract/clones.ts';
import { describeDrill } from '../../../../../protocol/base/words/clones.ts';
import { stream } from '../../connection/index.ts';
import {
  Age,
  Button,
  type Column,
  Confirm,
  links,
  now,
  Section,
  Sentence,
  State,
  Table,
  useCall,
} from '../../parts/index.ts';
import { untilFirstStep } from './first-step.ts';

const REFRESH_MS = 3_000;

/** The stacks whose drills this tab has begun, until they end. */
const running = signal<readonly string[]>([]);

/** Resolves at the first step. The table shows the outcome. */
function begin(stack: string): Promise<void> {
  running.value = [...running.value, stack];
  return untilFirstStep(
    (listener) => stream('POST /stacks/:stack/drill', { params: { stack }, body: {} }, listener),
    () => {
      running.value = running.value.filter((one) => one !== stack);
    },
  );
}

function Result({ stack, last }: DrillInfo) {
  if (running.value.includes(stack)) return <State tone="busy">running</State>;
  if (!last) return <State tone="idle">new</State>;
  return (
    <>
      <State tone={last.figures ? 'ok' : 'bad'}>{last.figures ? 'ok' : 'failed'}</State>
      <p class="muted">
        <Sentence text={last.figures ? describeDrill(last.figures) : (last.error ?? '')} />
      </p>
    </>
  );
}

const columnsOf = (ask: (stack: string) => void): Column<DrillInfo>[] => [
  { title: 'Drill of', cell: ({ stack }) => <a href={links.stack(stack)}>{stack}</a> },
  { title: 'Result', cell: (one) => <Result {...one} /> },
  { title: 'Last', cell: ({ last }) => (last ? <Age at={last.at} /> : 'never') },
  { title: 'Next', isMinor: true, cell: ({ next }) => next && new Date(next).toLocaleString() },
  {
    title: '',
    isNumber: true,
    cell: ({ stack }) => (
      <Button
        changes="admin"
        aria-label={`Drill now: ${stack}`}
        disabled={running.value.includes(stack)}
        onClick={() => ask(stack)}
      >
        Drill now
      </Button>
    ),
  },
];

/** Without `stack` the table has all stacks. */
export function Drills({ stack }: { stack?: string }) {
  const [asked, setAsked] = useState<string | null>(null);
  const { data = [] } = useCall('GET /drills', {}, [Math.floor(now.value / REFRESH_MS), running.value]);
  const rows = data.filter((one) => (stack ?? one.stack) === one.stack);
  if (rows.length === 0) return null;
  return (
    <Section title="Drills">
      <Table label="Drills" rows={rows} keyOf={(one) => one.stack} columns={columnsOf(setAsked)} />
      {asked !== null && (
        <Confirm
          title={`Drill ${asked}`}
          verb="Run a drill"
          command={['shoal', 'drill', asked]}
          run={() => begin(asked)}
          onClose={() => setAsked(null)}
        >
          <p>
            An isolated clone starts from the last backup or standby, is checked, and is removed. Meanwhile it
            needs as much memory and disk space as the stack.
          </p>
        </Confirm>
      )}
    </Section>
  );
}
