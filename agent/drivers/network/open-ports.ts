/**
 * Publishes ports on this host for tasks on any host: binds them, then programs the rules and the return
 * routes.
 */
import { readFileSync } from 'node:fs';
import type { IngressPort } from '../../../protocol/network/overlay/ingress-ports.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import { errorText } from '../../base/system/error-text.ts';
import { NFT_PORTS_TABLE } from '../../base/system/link-names.ts';
import type { Log } from '../../base/system/log.ts';
import { execTool } from '../../base/system/tools.ts';
import type { DockerApi } from '../engine/docker/connection.ts';
import { findPortPublisher } from '../engine/docker/port-taken.ts';
import { DNS_PORT, meshDnsAddresses } from './dns-port.ts';
import { openPortReservations, portWithProtocol } from './port-reservations.ts';
import { dockerBridgesIn, NFT_DELETE_PORTS, onlyAddsPortTasks, publishedPortRules } from './ports.ts';
import {
  addProxyBackendRoute,
  applyPortSysctls,
  createHairpinEnabler,
  loosenRpFilter,
  programReturnRoutes,
  removeReturnRoutes,
} from './return-routes.ts';
import { openUdpFlowCleaner } from './stale-flows.ts';

export interface PortsDriver {
  /** brings this host to the plan; `isTouched`: others may have changed its rules or the tunnel */
  program(plan: OverlayPlan, isTouched: boolean): Promise<void>;
  /** one line for each port that does not work here, with what to do */
  faults(): string[];
  close(): void;
}

/**
 * Longest delay before a new task is added to a port that other tasks already serve. Otherwise a deploy would
 * replace the rules for each task.
 */
const GROW_MS = 1_000;

/** `again`: asks for another call of `program`, after one that has put a change off. */
export function openPortsDriver(docker: DockerApi, log: Log, again: () => void): PortsDriver {
  const held = openPortReservations(
    (line) => log('warn', line),
    ({ protocol, port }) => findPortPublisher(docker, { protocol, published: port }),
  );
  /** null: an agent before this one may have left rules */
  let programmed: string | null = null;
  /** peers that the routes were last brought to */
  let ways = '';
  const reflectOwn = createHairpinEnabler();
  const flows = openUdpFlowCleaner(log);
  let problem = '';
  let before: OverlayPlan | undefined;
  let changedAt = Number.NEGATIVE_INFINITY;
  let putOff: NodeJS.Timeout | undefined;
  /** the plan that is in place, with all its ports */
  let done: OverlayPlan | null = null;
  let bridges: string[] = [];

  const lead = async (plan: OverlayPlan, isTouched: boolean): Promise<void> => {
    const peers = JSON.stringify([plan.peers, plan.backends && plan.block]);
    if (peers !== ways || isTouched) {
      ways = '';
      await programReturnRoutes(plan);
      if (plan.backends) await addProxyBackendRoute(plan);
      await applyPortSysctls();
      ways = peers;
    }
    await reflectOwn(plan.block, plan.entries ?? []);
  };
  const bring = async (plan: OverlayPlan, entries: IngressPort[], isTouched: boolean): Promise<void> => {
    const names = await held.hold(entries);
    // Once there were ports, keep the rules: connections of a removed service may still end in order.
    const isUsed = entries.length > 0 || plan.backends !== undefined || before !== undefined;
    const open = entries.filter((entry) => names.has(portWithProtocol(entry)));
    const resolvers = open.some(({ port }) => port === DNS_PORT) ? await meshDnsAddresses(plan.block) : [];
    const rules = isUsed
      ? publishedPortRules({ living: before?.living ?? [], ...plan }, open, resolvers, bridges)
      : NFT_DELETE_PORTS;
    const isLost = isUsed && isTouched && !(await isThere());
    if (rules !== programmed || isLost) {
      await execTool('nft', ['-f', '-'], rules);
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
      if (ways !== '') await loosenRpFilter().catch(() => undefined);
      const known = bridges.join();
      bridges = bridgesFor(plan.entries);
      if (plan === done && !isTouched && bridges.join() === known) return;
      done = null;
      clearTimeout(putOff);
      const wait = changedAt + GROW_MS - performance.now();
      if (wait > 0 && !isTouched && before && onlyAddsPortTasks(before, plan)) {
        putOff = setTimeout(again, wait).unref();
        return;
      }
      try {
        await bring(plan, plan.entries, isTouched);
        // No socket reserves port 53, so each look checks it again.
        if (held.faults().length === 0 && !plan.entries.some(({ port }) => port === DNS_PORT)) done = plan;
        problem = '';
      } catch (error) {
        const line = `published ports work only on the hosts that run the service's tasks: ${errorText(error)}`;
        if (line !== problem) log('warn', line);
        problem = line;
      }
    },
    faults: () => [...held.faults(), ...flows.faults(), ...(problem === '' ? [] : [problem])],
    close: held.close,
  };
}

/** Only the rules of a confined port name Docker's bridges. */
const bridgesFor = (entries: readonly IngressPort[]): string[] =>
  entries.some(({ isConfined }) => isConfined) ? dockerBridgesIn(readFileSync('/proc/net/dev', 'utf8')) : [];

const isThere = async (): Promise<boolean> =>
  (await execTool('nft', ['list', 'tables'])).split('\n').includes(`table ip ${NFT_PORTS_TABLE}`);

export async function removePublishedPorts(): Promise<void> {
  await execTool('nft', ['-f', '-'], NFT_DELETE_PORTS);
  await removeReturnRoutes();
}
