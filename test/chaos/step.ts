// The type of a step. Each file of steps/ has one as its default export, and gives it its name.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Host } from '../hosts/bed.ts';
import { type Played, STACKS } from './history.ts';
import type { Choose, Operator } from './operator.ts';
import type { World } from './world.ts';

export interface Turn extends World, Operator {
  /** For a step on a stack or on the mesh, this is any host. */
  host: Host;
  /** For a step on a host or on the mesh, this is any stack. */
  stack: string;
  /** a word that no other turn has */
  fresh: string;
  pick: Choose;
}

export interface Step {
  by: 'operator' | 'world';
  on: 'stack' | 'host' | 'mesh';
  /** The step reserves these besides its target: no other step with the same `by` uses them in its round. */
  takes?: readonly ('stacks' | 'hosts' | 'network')[];
  /** A fault of the cable leaves its host to another fault. */
  sharesHost?: true;
  /** the name of a step that is never in its round */
  notWith?: string;
  /** It comes before all other steps, as long as it may run. */
  isUrgent?: true;
  /** It is played only with `--sites`, and there its first turn comes before all other steps. */
  needsSites?: true;
  effect?: Played['effect'];
  /** Default: always, and on a stack while it runs. */
  may?(turn: Turn): boolean;
  play(turn: Turn): Promise<unknown>;
  /** Ends the fault. That of an operator runs once all faults and commands of the round have ended. */
  end?(turn: Turn): Promise<unknown>;
}

export const runs = ({ facts }: World, stack: string): boolean => facts[`runs:${stack}`] === 'yes';

/** The claims of a command that may move each database. */
export const ANY_HOME = Object.fromEntries(STACKS.map((stack) => [`home:${stack}`, null]));

export async function loadSteps(): Promise<Map<string, Step>> {
  const folder = join(import.meta.dirname, 'steps');
  const loaded = readdirSync(folder)
    .toSorted()
    .map(
      async (file) => [file.replace('.ts', ''), (await import(join(folder, file))).default as Step] as const,
    );
  return new Map(await Promise.all(loaded));
}
