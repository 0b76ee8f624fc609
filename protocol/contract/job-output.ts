/** Follows the output of the jobs that a wait waits for. The command line and the agent each bring their own way to read logs. */
import type { Standing } from './standing.ts';

/** Longest wait for the last lines of a job that has ended, and of one that goes on or starts again. */
const LAST_LINES_MS = { ended: 15_000, goesOn: 1_500 };

export interface JobOutput {
  /** begins to follow the jobs that have begun since the last call */
  see(standings: readonly Standing[]): void;
  /** Waits for the last lines. Returns the names of ended jobs whose output is not complete. */
  end(): Promise<string[]>;
}

/** `follow` resolves at the end of a job's output, and rejects if it breaks off. `sleep` must not keep the process alive. */
export function followJobs(
  follow: (serviceId: string) => Promise<void>,
  sleep: (ms: number) => Promise<unknown>,
): JobOutput {
  const jobs = new Map<string, { standing: Standing; isWhole: Promise<boolean> }>();
  const begin = (id: string): Promise<boolean> =>
    follow(id).then(
      () => true,
      () => false,
    );
  return {
    see(standings) {
      for (const standing of standings) {
        const { id, hasOutput } = standing;
        const isWhole = jobs.get(id)?.isWhole ?? (hasOutput ? begin(id) : undefined);
        if (isWhole) jobs.set(id, { standing, isWhole });
      }
    },
    async end() {
      const cut = [...jobs.values()].map(async ({ standing: { name, arrived, troubled }, isWhole }) => {
        const hasEnded = [...arrived, ...troubled].every(({ exitCode }) => typeof exitCode === 'number');
        const late = sleep(hasEnded ? LAST_LINES_MS.ended : LAST_LINES_MS.goesOn).then(() => !hasEnded);
        return (await Promise.race([isWhole, late])) ? [] : [name];
      });
      return (await Promise.all(cut)).flat();
    },
  };
}

export const cutOutputNote = (name: string): string =>
  `the output of ${name} is not complete here: \`shoal logs ${name}\` shows it`;
