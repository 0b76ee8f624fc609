import { specifiedSlots } from '../../protocol/auction/slots/slots.ts';
import { slotIndex } from '../../protocol/base/slot.ts';
import { isoText } from '../../protocol/base/time.ts';
import { presentHosts } from '../../protocol/membership/verdict/view.ts';
import { scheduledRuns } from '../../protocol/model/schedules/runs.ts';
import { ticksAround } from '../../protocol/model/schedules/ticks.ts';
import { isGlobal } from '../../protocol/model/services/read.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import { isAdmitted } from './admitted.ts';
import type { Check } from './check.ts';
import { isBeyondHelp } from './truth.ts';

/**
 * Every run ends, and the last tick of each job has run, unless it passed during a run or no host can take
 * the task.
 */
export const lastTickRun: Check = {
  name: 'the last tick of a scheduled job has run',
  when: 'eventually',
  source: 'rules J2, J3',
  look: (mesh) => {
    const [host] = alive(mesh);
    if (!host) return [];
    const state = stateOf(host);
    return [...state.services.values()].flatMap((service) => {
      const { schedule, name, updatedAt, spec } = service;
      if (!schedule) return [];
      const runs = scheduledRuns(state, service, state.wall);
      if (runs.some(({ result }) => result === 'running')) return `${name} is running`;
      // Hosts that stay away may be the majority (rule J12).
      if (2 * alive(mesh).length < presentHosts(state).length) return [];
      const tick = ticksAround(state.calendar, schedule, state.wall).latest;
      return specifiedSlots(state, service)
        .filter((slot) => tick > updatedAt && isAdmitted(state, service, slot) && !isBeyondHelp(mesh, slot))
        .filter((slot) => {
          const own = runs.filter(({ index }) => !isGlobal(spec) || index === slotIndex(slot));
          return own.every(({ at, endedAt = 0 }) => Math.max(at, endedAt) < tick);
        })
        .map((slot) => `${name}: ${slot} has not run at ${isoText(tick)}`);
    });
  },
};
