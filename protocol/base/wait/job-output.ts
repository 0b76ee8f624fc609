/**
 * Decides whose output a wait follows, and how long it waits for the last lines. The command line and the
 * agent read the logs.
 */
import { shoalCommand } from '../text/shell-word.ts';
import type { ServiceProgress } from './standing.ts';

/** Longest wait for the last lines of a job that has ended, and of one that goes on or starts again. */
const LAST_LINES_MS = { ended: 15_000, goesOn: 1_500 };

interface JobOutput {
  /** Returns the ids of the jobs that have begun since the last call. */
  begun(standings: readonly ServiceProgress[]): string[];
  /** Notes that the log of a job has ended or broken off. */
  close(id: string, how: 'whole' | 'broken'): void;
  /** true while last lines may come, `ms` after the end of the wait */
  isAwaited(ms: number): boolean;
  /** one line for each job whose output is not complete */
  notes(): string[];
}

const hasEnded = ({ arrived, troubled }: ServiceProgress): boolean =>
  [...arrived, ...troubled].every(({ exitCode }) => typeof exitCode === 'number');

export function createJobLogTracker(): JobOutput {
  const jobs = new Map<string, ServiceProgress>();
  const closed = new Map<string, 'whole' | 'broken'>();
  const isCut = (job: ServiceProgress): boolean =>
    closed.has(job.id) ? closed.get(job.id) === 'broken' : hasEnded(job);
  return {
    begun(standings) {
      const ids = standings.filter(({ id, hasOutput }) => hasOutput && !jobs.has(id)).map(({ id }) => id);
      for (const job of standings) if (job.hasOutput || jobs.has(job.id)) jobs.set(job.id, job);
      return ids;
    },
    close: (id, how) => void closed.set(id, how),
    isAwaited: (ms) =>
      [...jobs.values()].some(
        (job) => !closed.has(job.id) && ms < LAST_LINES_MS[hasEnded(job) ? 'ended' : 'goesOn'],
      ),
    notes: () =>
      [...jobs.values()]
        .filter(isCut)
        .map(
          ({ name }) =>
            `the output of ${name} is not complete here: \`${shoalCommand('logs', name)}\` shows it`,
        ),
  };
}
