/** The risks of hosts that are strained, but still do their work (rule V37). */

import type { HostStrain } from '../../base/contract/hosts.ts';
import type { State } from '../../base/state.ts';
import { conditionOf, isOutOfMemory } from '../../membership/verdict/condition.ts';
import { hostName, presentHosts } from '../../membership/verdict/view.ts';

const hostsWith = (state: State, strain: HostStrain): string[] =>
  presentHosts(state)
    .filter((host) => conditionOf(state, host).strain.includes(strain))
    .filter((host) => strain !== 'memory' || !isOutOfMemory(state, host))
    .map((host) => hostName(state, host));

export const lowMemoryRisk = {
  subjects: (state: State) => hostsWith(state, 'memory'),
  text: (hosts: string) => `memory has run low on ${hosts}, so the kernel may kill processes`,
  fix: 'find the largest tasks with `shoal top`, and move one or add memory',
};

export const slowHostRisk = {
  subjects: (state: State) => hostsWith(state, 'slow'),
  text: (hosts: string) => `the disk or the agent of ${hosts} is slow, so deploys and recoveries take longer`,
  fix: 'check the host for a busy disk, for swapping and for a throttled CPU',
};

export const busyHostRisk = {
  subjects: (state: State) => hostsWith(state, 'processor'),
  text: (hosts: string) =>
    `the CPU of ${hosts} has been fully used for ten minutes, so tasks may respond slowly`,
  fix: 'find the busiest tasks with `shoal top`, and limit their `cpus` or add a host',
};
