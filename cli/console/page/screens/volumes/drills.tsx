/** The drills of stacks: the last result, and a button that runs one now. */

import { useState } from 'preact/hooks';
import type { DrillInfo } from '../../../../../protocol/base/contract/clones.ts';
import { describeDrill } from '../../../../../protocol/base/words/clones.ts';
import { beginOperation } from '../../connection/operation.ts';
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
import { isRunningOn, type Operation, OperationNotice, useOperations } from '../../parts/operations.tsx';

const REFRESH_MS = 3_000;

function Result({ last, isRunning }: DrillInfo & { isRunning: boolean }) {
  if (isRunning) return <State tone="busy">running</State>;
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

const columnsOf = (ask: (stack: string) => void, running: Operation[]): Column<DrillInfo>[] => [
  { title: 'Drill of', cell: ({ stack }) => <a href={links.stack(stack)}>{stack}</a> },
  { title: 'Result', cell: (one) => <Result {...one} isRunning={isRunningOn(running, one.stack)} /> },
  { title: 'Last', cell: ({ last }) => (last ? <Age at={last.at} /> : 'never') },
  { title: 'Next', isMinor: true, cell: ({ next }) => next && new Date(next).toLocaleString() },
  {
    title: '',
    isNumber: true,
    cell: ({ stack }) => (
      <Button
        changes="admin"
        aria-label={`Drill now: ${stack}`}
        disabled={isRunningOn(running, stack)}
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
  const running = useOperations('drill').filter(
    ({ state, about }) => state === 'running' && (stack ?? about.name) === about.name,
  );
  const { data = [] } = useCall('GET /drills', {}, [Math.floor(now.value / REFRESH_MS), running.length]);
  const rows = data.filter((one) => (stack ?? one.stack) === one.stack);
  if (rows.length === 0) return null;
  return (
    <Section title="Drills">
      {running.map((one) => (
        <OperationNotice key={one.id} operation={one} />
      ))}
      <Table label="Drills" rows={rows} keyOf={(one) => one.stack} columns={columnsOf(setAsked, running)} />
      {asked !== null && (
        <Confirm
          title={`Drill ${asked}`}
          verb="Run a drill"
          command={['shoal', 'drill', asked]}
          run={() =>
            beginOperation('POST /stacks/:stack/drill', { params: { stack: asked }, body: {} }, true)
          }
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
