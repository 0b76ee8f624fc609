// The agent and dockerd of a host get a twentieth of a core.
import { availableParallelism } from 'node:os';
import { throttle } from '../../hosts/cgroups.ts';
import type { Step, Turn } from '../step.ts';

function give({ bed, host: { index } }: Turn, cores: number): void {
  for (const pid of [bed.agentPid(index), bed.enginePid(index)]) throttle(bed.name, index, pid, cores);
}

export default {
  by: 'world',
  on: 'host',
  play: async (turn) => give(turn, 0.05),
  end: async (turn) => give(turn, availableParallelism()),
} satisfies Step;
