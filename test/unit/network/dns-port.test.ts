/** A published port 53 takes no queries from the agent or from another program (rule E1). */

import { expect, it, vi } from 'vitest';
import type { PortSocket } from '../../../agent/base/system/port-holder.ts';
import { openPortsDriver } from '../../../agent/drivers/network/open-ports.ts';
import { planWith } from './plan.ts';

const { sockets, rules } = vi.hoisted(() => ({ sockets: [] as PortSocket[], rules: vi.fn() }));
vi.mock('../../../agent/base/system/port-holder.ts', () => ({
  socketsAt: async () => sockets,
  portHolderText: async () => 'dnsmasq',
}));
vi.mock('../../../agent/base/system/tools.ts', () => ({ execTool: async () => '' }));
vi.mock('../../../agent/drivers/engine/docker/port-taken.ts', () => ({
  findPortPublisher: async () => null,
}));
vi.mock('../../../agent/drivers/network/ports.ts', () => ({
  onlyAddsPortTasks: () => false,
  publishedPortRules: (_plan: unknown, open: unknown[], resolvers: string[]) => rules(open, resolvers),
}));
vi.mock('../../../agent/drivers/network/return-routes.ts', () => ({
  applyPortSysctls: async () => {},
  createHairpinEnabler: () => async () => {},
  loosenRpFilter: async () => {},
  programReturnRoutes: async () => {},
}));
vi.mock('../../../agent/drivers/network/stale-flows.ts', () => ({
  openUdpFlowCleaner: () => ({ follow: async () => {}, faults: () => [] }),
}));

const entries = [{ protocol: 'udp', port: 53 }];
const plan = planWith([], { entries: entries as never });
const openDriver = () => openPortsDriver({} as never, vi.fn(), vi.fn());

it('keeps the address of the gateway for the agent, before its DNS server listens there', async () => {
  await openDriver().program(plan, false);
  expect(rules).toHaveBeenLastCalledWith(entries, expect.arrayContaining(['10.208.1.1']));
});

it('closes the port while a program that has started later listens on it', async () => {
  const driver = openDriver();
  await driver.program(plan, false);
  sockets.push({ address: '127.0.0.53', link: 'socket:[1]', isOwn: false });
  await driver.program(plan, false);
  expect(driver.faults()).toEqual(['port 53/udp is not open: dnsmasq is using it']);
  expect(rules).toHaveBeenLastCalledWith([], []);
  sockets.pop();
  await driver.program(plan, false);
  expect(driver.faults()).toEqual([]);
  expect(rules).toHaveBeenLastCalledWith(entries, expect.anything());
});
