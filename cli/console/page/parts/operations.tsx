/**
 * The moves, restores and other long changes of all hosts, whoever began them. The tab keeps none of them.
 */
import { useEffect, useState } from 'preact/hooks';
import type { OperationInfo, OperationLine } from '../../../../protocol/base/contract/operations.ts';
import { restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import { call, link, stream } from '../connection/index.ts';
import { now } from '../frame/clock.ts';
import { isLive } from '../frame/view.ts';
import { Age } from './age.tsx';
import { Button } from './button.tsx';
import { Sentence } from './command.tsx';
import { Notice } from './state.tsx';
import type { Tone } from './tones.ts';
import { useCall } from './use-call.ts';
import { messageOf } from './words.ts';

export type Operation = OperationInfo & { about: NonNullable<OperationInfo['about']> };

const REFRESH_MS = 1_000;
/** An operation is shown this long after its end. */
const SHOWN_MS = 600_000;

/** Lists the running operations of one action, and for each other name the last one, if it has just ended. */
export function useOperations(action: Operation['about']['action']): Operation[] {
  const { data = [] } = useCall('GET /operations', { query: { all: true } }, [
    Math.floor(now.value / REFRESH_MS),
  ]);
  // An operation that has only asked for consent never began.
  const all = data.filter(
    (one): one is Operation => one.about?.action === action && one.error?.kind !== 'unconfirmed',
  );
  return [...Map.groupBy(all, ({ about }) => about.name).values()]
    .map((some) => some.findLast(({ state }) => state === 'running') ?? some.at(-1)!)
    .filter(({ endedAt }) => endedAt === undefined || now.value - Date.parse(endedAt) < SHOWN_MS);
}

export const isRunningOn = (operations: readonly Operation[], name: string): boolean =>
  operations.some(({ about, state }) => about.name === name && state === 'running');

/** Only an admin may read the lines. Of those that say what happens now, the last one counts. */
function useLines(id: string): OperationLine<unknown>[] {
  const [lines, setLines] = useState<OperationLine<unknown>[]>([]);
  const [round, setRound] = useState(0);
  const mayRead = isLive.value && !link.value.isReadOnly && !restrictedUser(link.value.user);
  useEffect(() => {
    if (!mayRead) return undefined;
    setLines([]);
    let isOver = false;
    function line(next: OperationLine<unknown>): void {
      isOver = 'result' in next || 'error' in next;
      setLines((last) => [
        ...last.filter((one) => !('progress' in one) && !('step' in one && !('progress' in next))),
        next,
      ]);
    }
    // The lines from another host can break off while this tab keeps its link.
    function end(error?: Error): void {
      if (!isOver && Object(error).code !== 'NOT_ALLOWED') setTimeout(() => setRound(round + 1), REFRESH_MS);
    }
    return stream('GET /operations/:operation', { params: { operation: id } }, { line, end });
  }, [id, mayRead, round]);
  return lines;
}

function textsOf<Result>(line: OperationLine<unknown>, describe: (result: Result) => string[]): string[] {
  if ('result' in line) return line.shortfall ? [] : describe(line.result.data as Result);
  if ('progress' in line) return line.progress;
  if ('step' in line) return [line.step];
  if ('message' in line) return [line.message];
  return 'note' in line ? [line.note] : [];
}

const STATES: Record<Operation['state'], [Tone, string]> = {
  running: ['busy', 'in progress'],
  done: ['ok', 'done'],
  failed: ['bad', 'failed'],
  cancelled: ['idle', 'cancelled'],
};

interface NoticeProps<Result> {
  operation: Operation;
  describe?: (result: Result) => string[];
}

export function OperationNotice<Result>({ operation, describe = () => [] }: NoticeProps<Result>) {
  const { id, title, about, state, error, endedAt, isCancellable } = operation;
  const [refusal, setRefusal] = useState('');
  const texts = useLines(id).flatMap((line) => textsOf(line, describe));
  const cancel = () =>
    call('POST /operations/:operation/cancel', { params: { operation: id } }).catch((failure) =>
      setRefusal(messageOf(failure)),
    );
  const [tone, word] = STATES[state];
  return (
    <Notice tone={tone}>
      <div class="operation">
        <div>
          <strong>{`${title.charAt(0).toUpperCase()}${title.slice(1)}: ${word}`}</strong>
          {[...new Set([...texts, error?.message ?? refusal])].filter(Boolean).map((text) => (
            <p key={text}>
              <Sentence text={text} />
            </p>
          ))}
        </div>
        {endedAt && <Age at={endedAt} />}
        {state === 'running' && isCancellable && (
          <Button changes="admin" onClick={cancel}>
            Cancel the {about.action}
          </Button>
        )}
      </div>
    </Notice>
  );
}
