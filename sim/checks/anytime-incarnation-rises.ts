import type { State } from '../../protocol/base/state.ts';
import { hostBody } from '../../protocol/membership/verdict/view.ts';
import { isRemovedHost } from '../../protocol/rows/records/merge.ts';
import { type Check, remembering } from './check.ts';
import { begun } from './truth.ts';

const recall = remembering(() => new WeakMap<State, { incarnation: number; epoch: number; seq: number }>());

/** Incarnation, epoch and sequence of a host never fall while its agent runs. */
export const incarnationRises: Check = {
  name: 'incarnation, epoch and sequence only rise',
  when: 'anytime',
  source: 'rules R5, V15',
  look: (mesh, memory) =>
    begun(mesh).flatMap(({ host, state }) => {
      const { epoch, seq } = state.meta;
      const now = { incarnation: hostBody(state, host.id)?.incarnation ?? 0, epoch, seq };
      const was = recall(memory).get(state) ?? now;
      recall(memory).set(state, now);
      // A host that learns of its own removal drops its record, as all other hosts do.
      if (now.incarnation < was.incarnation && !isRemovedHost(state.table, host.id))
        return [`${host.name} went from incarnation ${was.incarnation} to ${now.incarnation}`];
      const sank = epoch < was.epoch || (epoch === was.epoch && seq < was.seq);
      return sank ? [`${host.name} went from ${was.epoch}.${was.seq} to ${epoch}.${seq}`] : [];
    }),
};
