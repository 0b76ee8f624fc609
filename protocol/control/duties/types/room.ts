/**
 * One host finds the tasks that would have no room after the loss of one more host. `problems/no-room.ts`
 * shows them.
 */

import type { WhatIfReport } from '../../../base/contract/whatif.ts';
import type { State } from '../../../base/state.ts';
import { elideMiddle } from '../../../base/text/shorten.ts';
import type { Millis } from '../../../base/time.ts';
import { liveHosts, presentHosts } from '../../../membership/verdict/view.ts';
import { hostAttributes } from '../../../model/services/constraints/describe.ts';
import { isMet, parseConstraint } from '../../../model/services/constraints/parse.ts';
import type { Service } from '../../../model/services/read.ts';
import type { DutySubject } from '../../../rows/records/duty.ts';
import {
  MAX_SHORTAGE_TEXT_LENGTH,
  MAX_SHORTAGES,
  SPARE_CAPACITY_MEMORY,
  type SpareCapacityShortage,
} from '../../../views/problems/no-room.ts';
import { meshSubjectIfAlerting } from '../../../views/problems/targets.ts';
import type { WhatIfScenario } from '../../whatif/scenario.ts';
import type { Duty } from '../duty.ts';

/** The simulations wait until services and hosts have not changed for this time. */
const QUIET_MS = 15_000;
/** The pause between two sweeps grows with the mesh, since the loss of each host is simulated. */
const PAUSE_PER_HOST_MS = 6_000;
/**
 * The longest pause between sweeps, since disks fill and tasks move without any change to services or hosts.
 */
const MAX_MS = 3_600_000;

/** `marks` change when services or hosts do. */
interface Notes {
  marks: string;
  changedAt: Millis;
  swept: { marks: string; at: Millis } | null;
}

export const spareCapacityDuty: Duty<
  DutySubject,
  SpareCapacityShortage[],
  WhatIfScenario[],
  WhatIfReport,
  Notes
> = {
  ...SPARE_CAPACITY_MEMORY,
  timeoutMs: 600_000,
  longestPauseMs: MAX_MS,
  subjects: meshSubjectIfAlerting,
  newNotes: () => ({ marks: '', changedAt: 0, swept: null }),
  look(state, { memory, notes }) {
    const { now, table } = state;
    const live = liveHosts(state);
    // The loss of the only host needs no warning. If the others are merely away, the last answer stays.
    if (live.length < 2) return memory && presentHosts(state).length < 2 ? { memory: [] } : null;
    const marks = `${table.servicesChangedAt} ${table.hostChanges} ${live.length}`;
    if (marks !== notes.marks) Object.assign(notes, { marks, changedAt: now });
    notes.swept ??= { marks: '', at: now - live.length * PAUSE_PER_HOST_MS };
    const sweptMs = now - notes.swept.at;
    const hasNews = marks !== notes.swept.marks && now - notes.changedAt >= QUIET_MS;
    if (sweptMs < MAX_MS && !(hasNews && sweptMs >= live.length * PAUSE_PER_HOST_MS)) return null;
    return { action: live.map((host) => ({ lose: [host], drain: [] })) };
  },
  finish(state, { memory, notes }, _questions, { cases }) {
    notes.swept = { marks: notes.marks, at: state.now };
    const services = new Map([...state.services.values()].map((one) => [one.name, one]));
    const found = new Map<string, SpareCapacityShortage>();
    const cut = (text: string): string => elideMiddle(text, MAX_SHORTAGE_TEXT_LENGTH);
    for (const { lose, tasks } of cases) {
      for (const { service: name, task, outcome, why } of tasks) {
        const service = services.get(name);
        if (outcome !== 'no-host' || !service || found.has(service.id) || isPinned(state, service)) continue;
        found.set(service.id, {
          service: service.id,
          task: cut(task),
          host: cut(lose.join()),
          why: why && cut(why),
        });
      }
    }
    return found.size === 0 && !memory ? null : [...found.values()].slice(0, MAX_SHORTAGES);
  },
};

/**
 * True if the service's constraints allow one host only. Its operator has chosen that, so it is no shortage.
 */
function isPinned(state: State, { constraints }: Service): boolean {
  const expressions = constraints.map(parseConstraint);
  const allowed = presentHosts(state).filter((host) =>
    expressions.every((one) => !('why' in one) && isMet(one, hostAttributes(state, host))),
  );
  return allowed.length < 2;
}
