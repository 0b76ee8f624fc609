/** The call `usage`: the CPU and memory usage of another host's containers. */
import { integer, list, object, text } from '../../../protocol/base/wire/shape.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { emptyRequestShape, queryCall } from './question.ts';

/** Most containers in one answer, as a message has a size limit and a host may run thousands. */
const MAX_CONTAINERS = 2_000;

export const containerUsageCall = queryCall({
  call: 'usage',
  wanted: emptyRequestShape,
  key: 'containers',
  answer: list(object({ container: text(300), cpuMille: integer(), memoryBytes: integer() }), MAX_CONTAINERS),
  here: async ({ engine }: { engine: Pick<Engine, 'containerUsage'> }) =>
    (await engine.containerUsage()).slice(0, MAX_CONTAINERS),
});
