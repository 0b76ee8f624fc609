/** The call `restart`: another host replaces the container of a task. */
import { object, text } from '../../../protocol/base/wire/shape.ts';
import { type Core, commandAt } from '../../loop/core.ts';
import { order } from './order.ts';

const wanted = object({ slot: text(80) });

export const restartCall = order('restart', wanted, (member: Core, { slot }) =>
  commandAt(member, { command: 'restartTask', slot }),
);
