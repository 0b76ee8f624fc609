/** One host turns the problems of the mesh into messages. It calls nobody: `delivery.ts` sends them. */
import { hasTooOldHost, reportsTooOld } from '../../../membership/verdict/level.ts';
import type { Subject } from '../../../rows/records/duty.ts';
import { meshWithTargets } from '../../../views/problems/targets.ts';
import { nextJournal } from '../alerts/incidents.ts';
import { JOURNAL, type Journal } from '../alerts/journal.ts';
import { createSightings, observe, type Sightings } from '../alerts/sightings.ts';
import type { Duty } from '../duty.ts';

export const alerts: Duty<Subject, Journal, never, never, Sightings> = {
  ...JOURNAL,
  timeoutMs: 0,
  longestPauseMs: 0,
  subjects: meshWithTargets,
  // A host of the previous release may not report that a member is too old.
  isAble: (state, _, host) => !hasTooOldHost(state) || reportsTooOld(state, host),
  isForEachSide: true,
  newNotes: createSightings,
  look(state, { memory, notes }) {
    observe(state, notes);
    if (!memory && notes.troubles.size === 0) return null;
    return { memory: nextJournal(state, notes, memory ?? { incidents: [], messages: [] }) };
  },
};
