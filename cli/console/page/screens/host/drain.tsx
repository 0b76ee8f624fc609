/** Follows a drain that this tab has begun. The agent carries it on if the tab is closed. */

import { signal } from '@preact/signals';
import type { ConfirmOption } from '../../../../../protocol/base/contract/findings.ts';
import type { OperationInfo } from '../../../../../protocol/base/contract/operations.ts';
import { call, stream } from '../../connection/index.ts';
import { Button, messageOf, Notice, Sentence, type Tone } from '../../parts/index.ts';
import { limitBody } from '../volumes/bandwidth.tsx';

interface Progress {
  tone: Tone;
  title: string;
  /** steps and remarks so far */
  told: string[];
  now: string[];
  /** set while the data moves can still be cancelled */
  operation?: OperationInfo | undefined;
}

/** by the name of the host; kept while the tab shows other screens */
const drains = signal(new Map<string, Progress>());

function update(host: string, change: Partial<Progress> | null): void {
  const next = new Map(drains.value);
  if (change)
    next.set(host, {
      tone: 'busy',
      title: `Draining ${host}`,
      told: [],
      now: [],
      ...next.get(host),
      ...change,
    });
  else next.delete(host);
  drains.value = next;
}

export const forgetDrain = (host: string): void => update(host, null);

export const isDraining = (host: string): boolean => drains.value.get(host)?.tone === 'busy';

/** Resolves once the agent has begun the drain, and fails if it refuses. */
export const drain = (host: string, withData: boolean, limit: number, query: ConfirmOption): Promise<void> =>
  new Promise((begun, refused) => {
    forgetDrain(host);
    const tell = (text: string) => update(host, { told: [...(drains.value.get(host)?.told ?? []), text] });
    const finish = (tone: Tone, title: string) =>
      update(host, { tone, title, now: [], operation: undefined });
    stream(
      'POST /hosts/:host/drain',
      { params: { host }, query, body: { withData, ...limitBody(limit) } },
      {
        line(line) {
          if ('operation' in line) return update(host, { operation: withData ? line.operation : undefined });
          begun();
          if ('drained' in line) update(host, { operation: undefined });
          else if ('progress' in line) update(host, { now: line.progress });
          else if ('error' in line) finish('bad', line.error.message);
          else if (!('result' in line)) tell(Object.values(line).join(' '));
          else if (line.shortfall) finish('warn', line.shortfall.message);
          else finish('ok', `${host} has no tasks left`);
        },
        end(error) {
          if (Object(error).kind === 'unconfirmed') forgetDrain(host);
          if (isDraining(host)) {
            begun();
            finish('bad', error?.message ?? 'The drain ended without a result');
          } else refused(error);
        },
      },
    );
  });

export function DrainProgress({ host }: { host: string }) {
  const progress = drains.value.get(host);
  if (!progress) return null;
  const { tone, title, told, now, operation } = progress;
  const cancel = () =>
    call('POST /operations/:operation/cancel', { params: { operation: operation!.id } }).catch((error) =>
      update(host, { now: [messageOf(error)] }),
    );
  return (
    <Notice tone={tone}>
      <strong>
        <Sentence text={title} />
      </strong>
      {[...told, ...now].map((line) => (
        <p key={line}>
          <Sentence text={line} />
        </p>
      ))}
      {operation?.isCancellable && (
        <Button changes onClick={cancel}>
          Cancel the drain
        </Button>
      )}
    </Notice>
  );
}
