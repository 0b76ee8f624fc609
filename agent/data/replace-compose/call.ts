/**
 * The call `composeProject`: counts the containers that a Compose project, and the stack of its name, have on
 * another host.
 */
import { integer, object, text } from '../../../protocol/base/wire/shape.ts';
import { queryCall } from '../../between/calls/question.ts';
import type { DockerApi } from '../../drivers/engine/docker/connection.ts';
import { composeCounts } from './containers.ts';

const count = integer(0, 1_000_000);
const request = object({ stack: text(300) });

export const composeCountsCall = queryCall({
  call: 'composeProject',
  wanted: request,
  answer: object({ running: count, all: count, tasks: count }),
  here: ({ docker }: { docker: DockerApi | null }, { stack }) => composeCounts(docker, stack),
});
