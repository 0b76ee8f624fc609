/** The call `composeProject`: counts the containers that a Compose project, and the stack of its name, have on another host. */
import { integer, object, text } from '../../../protocol/base/wire/shape.ts';
import { question } from '../../between/calls/question.ts';
import type { Connection } from '../../drivers/engine/docker/connection.ts';
import { presenceOf } from './containers.ts';

const count = integer(0, 1_000_000);
const request = object({ stack: text(300) });

export const projectCall = question({
  call: 'composeProject',
  wanted: request,
  answer: object({ running: count, all: count, tasks: count }),
  here: ({ docker }: { docker: Connection | null }, { stack }) => presenceOf(docker, stack),
});
