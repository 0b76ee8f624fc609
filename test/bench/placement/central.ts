/** Places a list from one spot that knows everything at once: by best-fit, or by the score of the auction. */
import { emptyCandidate, singleTaskRequest } from '../../../protocol/auction/candidates/candidates.ts';
import { binPackingOf, candidateScore } from '../../../protocol/auction/placement/score.ts';
import { createMesh, deploy, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { createLedger, type Ledger } from './ledger.ts';
import { happeningsOf, type Size, type Task } from './list.ts';
import { reservationsOf, specOf } from './simulated.ts';

/** Returns how well each host suits a task; larger is better. */
type Judge = (ledger: Ledger, task: Task) => (host: number) => number;

function place(hosts: readonly Size[], tasks: readonly Task[], judge: Judge): Ledger {
  const ledger = createLedger(hosts);
  for (const { task, isArrival } of happeningsOf(tasks)) {
    if (!isArrival) {
      ledger.free(task);
      continue;
    }
    const scoreAt = judge(ledger, task);
    let best = { host: -1, score: Number.NEGATIVE_INFINITY };
    for (let host = 0; host < hosts.length; host++) {
      const score = ledger.fits(task, host) ? scoreAt(host) : Number.NEGATIVE_INFINITY;
      if (score > best.score) best = { host, score };
    }
    ledger.book(task, best.host);
  }
  return ledger;
}

/**
 * Gives each task to the host that has least left afterwards, as the sum of its free shares of processors and
 * memory.
 */
export const bestFit = (hosts: readonly Size[], tasks: readonly Task[]): Ledger =>
  place(
    hosts,
    tasks,
    ({ used }, task) =>
      (host) =>
        (used[host]!.cpuMilli + task.cpuMilli) / hosts[host]!.cpuMilli +
        (used[host]!.memoryMib + task.memoryMib) / hosts[host]!.memoryMib,
  );

/**
 * Gives each task to the host that would make the best bid. A real core supplies all that the list does not
 * say.
 */
export function bestScore(hosts: readonly Size[], tasks: readonly Task[]): Ledger {
  const mesh = createMesh({ hosts: 1 });
  runFor(mesh, 1_000);
  deploy(mesh, mesh.hosts[0]!, specOf('task', tasks[0]!));
  const state = stateOf(mesh.hosts[0]!);
  const service = [...state.services.values()][0]!;
  const candidates = hosts.map((size) => ({ ...emptyCandidate(state, state.self), ...reservationsOf(size) }));
  return place(hosts, tasks, ({ used, counts }, task) => {
    for (const [at, candidate] of candidates.entries()) {
      const { memoryBytes, nanoCpus } = reservationsOf(used[at]!);
      candidate.usedMemoryBytes = memoryBytes;
      candidate.usedNanoCpus = nanoCpus;
      candidate.tasks = counts[at]!;
    }
    const item = {
      ...singleTaskRequest(service, service.slots[0]!),
      ...reservationsOf(task),
      packing: binPackingOf(candidates),
    };
    return (host) => candidateScore(candidates[host]!, item);
  });
}
