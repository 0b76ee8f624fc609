// Measures `whatif` with 100 hosts and 2,000 tasks, and how long the agent's other work has to wait
// meanwhile.

import { expect, it } from 'vitest';
import { runInTimeSlices } from '../../../agent/data/standby/whatif.ts';
import { candidatesOf } from '../../../protocol/auction/candidates/candidates.ts';
import { bidBody } from '../../../protocol/auction/placement/bid.ts';
import { nominateAmong } from '../../../protocol/auction/placement/nominate.ts';
import { viewSlot } from '../../../protocol/auction/slots/slots.ts';
import type { WhatIfReport } from '../../../protocol/base/contract/whatif.ts';
import type { State } from '../../../protocol/base/state.ts';
import { createService } from '../../../protocol/control/change/spec-rows.ts';
import { simulateScenarios, whatIfScenarios } from '../../../protocol/control/whatif/answer.ts';
import type { WhatIfScenario } from '../../../protocol/control/whatif/scenario.ts';
import { hostBody } from '../../../protocol/membership/verdict/view.ts';
import { readService } from '../../../protocol/model/services/read.ts';
import { beginCommandWrites } from '../../../protocol/model/services/write.ts';
import { CLAIM_PHASE } from '../../../protocol/rows/records/claim.ts';
import { createStandIns, write } from '../../bench/scale/stand-ins.ts';
import { reserving, service } from '../../unit/whatif/compare.ts';

/** Makes 200 services of ten tasks. Every second service has reservations. */
function largeState(): State {
  const standIns = createStandIns(100);
  const { shared, byId } = standIns;
  const services = Array.from({ length: 200 }, (_, at) => {
    beginCommandWrites(shared);
    const made = readService(
      shared.table,
      createService(shared, service(`s${at}`, 10, reserving((at % 2) / 4))),
    )!;
    shared.services.set(made.id, made);
    return made;
  });
  byId.get(shared.self)!.seq = shared.meta.seq;
  const candidates = candidatesOf(shared);
  for (const one of services)
    for (const slot of one.slots) {
      const nomination = nominateAmong(shared, candidates, one, slot);
      const host = byId.get(nomination.expected!)!;
      const { boot, engineStart } = hostBody(shared, host.id)!;
      const bid = bidBody(shared, one, viewSlot(shared, one, nomination.slot), nomination);
      const claim = { ...bid, boot, engineStart, run: CLAIM_PHASE.healthy, ran: true, note: '' };
      write(standIns, host, ['claim', nomination.slot, one.generation], claim);
    }
  return shared;
}

const cpuMs = (): number => {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
};

/** Counts processor time, since other programs may share the machine. */
async function measure(
  what: string,
  state: State,
  lose: string[],
  drain: string[] = [],
): Promise<WhatIfReport> {
  const began = cpuMs();
  let [turnAt, longestMs, turns] = [began, 0, 0];
  const turn = (): void => {
    [turnAt, longestMs, turns] = [cpuMs(), Math.max(longestMs, cpuMs() - turnAt), turns + 1];
    next = setImmediate(turn);
  };
  let next = setImmediate(turn);
  const answer = await runInTimeSlices(
    simulateScenarios(state, whatIfScenarios(state, lose, drain) as WhatIfScenario[], new Map()),
  );
  clearImmediate(next);
  console.log(
    `measured: ${what} ${Math.round(cpuMs() - began)} ms, longest pause ${Math.round(longestMs)} ms`,
  );
  expect(turns, 'other work runs in between').toBeGreaterThan(0);
  return answer;
}

it('answers for 100 hosts with 2,000 tasks, and lets other work run', async () => {
  const state = largeState();
  const half = Array.from({ length: 50 }, (_, at) => `h${at + 1}`);
  expect((await measure('one host', state, ['h1'])).fits).toBe(true);
  const { cases } = await measure('each host', state, []);
  expect(cases.flatMap(({ tasks }) => tasks)).toHaveLength(2_000);
  expect((await measure('half of the hosts lost', state, half)).fits).toBe(true);
  expect((await measure('half of the hosts drained', state, [], half)).fits).toBe(true);
});
