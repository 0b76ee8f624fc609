/** Publishes ports on this host for tasks on any host: binds them, then programs the rules and the return routes. */
import type { Entry } from '../../../protocol/network/overlay/entries.ts';
import type { NetworkPlan } from '../../../protocol/network/overlay/plan.ts';
import { textOf } from '../../base/system/error-text.ts';
import { PORTS_TABLE } from '../../base/system/link-names.ts';
import type { Log } from '../../base/system/log.ts';
import { run } from '../../base/system/tools.ts';
import type { Connection } from '../engine/docker/connection.ts';
import { containerWith } from '../engine/docker/port-taken.ts';
import { openHeldPorts, portName } from './held-ports.ts';
import { NO_PORT_RULES, onlyAddsTasks, portRulesOf } from './ports.ts';
import { openFlows } from './stale-flows.ts';
import {
  admitClients,
  loosenFilter,
  openReflector,
  programWaysBack,
  removeWaysBack,
  routeBackends,
} from './ways-back.ts';

export interface OpenPorts {
  /** brings this host to the plan; `isTouched`: others may have changed its rules or the tunnel */
  program(plan: NetworkPlan, isTouched: boolean): Promise<void>;
  /** one line for each port that does not work here, with what to do */
  faults(): string[];
  close(): void;
}

/** Longest delay before a new task is added to a port that other tasks already serve. Otherwise a deploy would replace the rules for each task. */
const GROW_MS = 1_000;

/** `again`: asks for another call of `program`, after one that has put a change off. */
export function openPorts(docker: Connection, log: Log, again: () => void): OpenPorts {
  const held = openHeldPorts(
    (line) => log('warn', line),
    ({ protocol, port }) => containerWith(docker, { protocol, published: port }),
  );
  /** null: an agent before this one may have left rules */
  let programmed: string | null = null;
  /** peers that the routes were last brought to */
  let ways = '';
  const reflectOwn = openReflector();
  const flows = openFlows(log);
  let problem = '';
  let before: NetworkPlan | undefined;
  let changedAt = Number.NEGATIVE_INFINITY;
  let putOff: NodeJS.Timeout | undefined;
  /** the plan that is in place, with all its ports */
  let done: NetworkPlan | null = null;

  const lead = async (plan: NetworkPlan, isTouched: boolean): Promise<void> => {
    const peers = JSON.stringify([plan.peers, plan.backends && plan.block]);
    if (peers !== ways || isTouched) {
      ways = '';
      await programWaysBack(plan);
      if (plan.backends) await routeBackends(plan);
      await admitClients();
      ways = peers;
    }
    await reflectOwn(plan.block, plan.entries ?? []);
  };
  const bring = async (plan: NetworkPlan, entries: Entry[], isTouched: boolean): Promise<void> => {
    const names = await held.hold(entries);
    // Once there were ports, keep the rules: connections of a removed service may still end in order.
    const isUsed = entries.length > 0 || plan.backends !== undefined || before !== undefined;
    const open = entries.filter((entry) => names.has(portName(entry)));
    const rules = isUsed ? portRulesOf({ living: before?.living ?? [], ...plan }, open) : NO_PORT_RULES;
    const isLost = isUsed && isTouched && !(await isThere());
    if (rules !== programmed || isLost) {
      await run('nft', ['-f', '-'], rules);
      programmed = rules;
      changedAt = performance.now();
      await flows.follow(open, plan.living ?? []);
      if (plan.living) before = plan;
    }
    if (isUsed) await lead(plan, isTouched);
  };
  return {
    program: async (plan, isTouched) => {
      // If the plan has no list of ports yet, the kernel keeps the rules of the previous agent.
      if (!plan.entries) return;
      // A lost tunnel is not reported here, since the next check makes a new one.
      if (ways !== '') await loosenFilter().catch(() => undefined);
      if (plan === done && !isTouched) return;
      done = null;
      clearTimeout(putOff);
      const wait = changedAt + GROW_MS - performance.now();
      if (wait > 0 && !isTouched && before && onlyAddsTasks(before, plan)) {
        putOff = setTimeout(again, wait).unref();
        return;
      }
      try {
        await bring(plan, plan.entries, isTouched);
        if (held.faults().length === 0) done = plan;
        problem = '';
      } catch (error) {
        const line = `published ports work only on the hosts that run the service's tasks: ${textOf(error)}`;
        if (line !== problem) log('warn', line);
        problem = line;
      }
    },
    faults: () => [...held.faults(), ...flows.faults(), ...(problem === '' ? [] : [problem])],
    close: held.close,
  };
}

const isThere = async (): Promise<boolean> =>
  (await run('nft', ['list', 'tables'])).split('\n').includes(`table ip ${PORTS_TABLE}`);

export async function removePorts(): Promise<void> {
  await run('nft', ['-f', '-'], NO_PORT_RULES);
  await removeWaysBack();
}
