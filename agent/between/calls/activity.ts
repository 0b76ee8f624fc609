/** The call `activity`: what the tasks of a host do before they serve. */

import type { TaskStartProgress } from '../../../protocol/base/contract/services.ts';
import { elideMiddle } from '../../../protocol/base/text/shorten.ts';
import { flag, integer, list, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { ownTaskActivities, type TaskActivity } from '../../../protocol/views/queries/task-activity.ts';
import { oneLine } from '../../base/system/error-text.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { LAST_LINE_LOOKBACK, lastLogLineOf } from '../../drivers/engine/last-words.ts';
import { maskOfClaim } from '../../drivers/engine/masking.ts';
import type { Loop } from '../../loop/loop.ts';
import { emptyRequestShape, queryCall } from './question.ts';

export interface StartProgressContext {
  loop: Pick<Loop, 'read'>;
  engine: Pick<Engine, 'logs'>;
  images: { transferOf(image: string): { text: string; moves: number } | undefined };
  /** a worker asks, which gets no output of another host's tasks (rule A15) */
  hidesOutput?: boolean;
}

export type SlotStartProgress = TaskStartProgress & { slot: string };

/** Most tasks in one answer, as a message has a size limit. */
const MAX_TASKS = 500;
const MAX_CHARACTERS = 300;
/** Each log costs a request to the engine, which is busy with starting containers. */
const MAX_LOGS = 8;
const LOG_MS = 1_000;

const line = optional(text(2_000));
const task = object({
  slot: text(200),
  step: line,
  detail: line,
  isPulling: optional(flag),
  moves: optional(integer()),
});

function ownActivity(context: StartProgressContext): Promise<SlotStartProgress[]> {
  const { loop, engine, images, hidesOutput } = context;
  let logs = 0;
  const activityOf = async ({
    slot,
    text: said,
    image,
    container,
  }: TaskActivity): Promise<SlotStartProgress> => {
    const about = { slot, step: said === null ? undefined : elideMiddle(said, MAX_CHARACTERS) };
    if (image !== undefined) {
      const transfer = images.transferOf(image);
      return { ...about, isPulling: true, detail: transfer?.text, moves: transfer?.moves };
    }
    if (container === undefined || hidesOutput || ++logs > MAX_LOGS) return about;
    const mask = loop.read((state) => maskOfClaim(state, state.local.containers.get(container)?.claim ?? ''));
    if (!mask) return about;
    const options = { follow: false, tail: LAST_LINE_LOOKBACK, signal: AbortSignal.timeout(LOG_MS) };
    const last = await lastLogLineOf(engine.logs(container, options)).catch(() => undefined);
    return { ...about, detail: last && `last line: ${elideMiddle(oneLine(mask(last)), MAX_CHARACTERS)}` };
  };
  return Promise.all(loop.read(ownTaskActivities).slice(0, MAX_TASKS).map(activityOf));
}

export const startProgressCall = queryCall<StartProgressContext, object, SlotStartProgress[]>({
  call: 'activity',
  wanted: emptyRequestShape,
  key: 'tasks',
  answer: list(task, MAX_TASKS),
  here: ownActivity,
});
