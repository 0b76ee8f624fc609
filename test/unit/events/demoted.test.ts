import { expect, it } from 'vitest';
import { createEventMerger } from '../../../agent/features/gather/event-merger.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { addCore, createCores, feed, hand, rowsOf } from '../../../sim/script/cores.ts';

it('an event says that a demoted host keeps its rights, and how to take them away', () => {
  const cores = createCores();
  const [a, b] = [addCore(cores, 'a', {}), addCore(cores, 'b', {})];
  hand(cores, a, b, rowsOf(b));
  const command: Command = {
    command: 'setHostLabels',
    host: 'b',
    set: { 'shoal.role': 'worker' },
    remove: [],
  };
  feed(cores, a, { kind: 'command', request: 1, command });
  const story = createEventMerger();
  for (const effect of a.effects) if (effect.kind === 'event') story.add(effect.event, 'a');
  const demotion = story.take().find(({ kind }) => kind === 'host.demoted');
  expect(demotion?.text).toMatch(/^b was demoted, but keeps the rights .*shoal host rm --force b/);
});
