/**
 * The life of one agent in a shared process. Code knows its agent by the async context, and a dead agent
 * changes nothing.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { after, type World } from '../../../../sim/world/world.ts';

export interface Life {
  world: World;
  /** the folder that stands for `/` in the paths of bind mounts */
  root: string;
  isDead: boolean;
  /** is called after each change that another host, the next agent or a user could see */
  onStep(name: string): void;
}

const context = new AsyncLocalStorage<Life>();
let hasWoken = false;

export const currentLife = (): Life | undefined => context.getStore();

/** Runs code of an agent, unless the agent is dead. */
export function enter(life: Life, run: () => unknown): void {
  hasWoken = true;
  if (!life.isDead) context.run(life, run);
}

/** Runs code of no agent, which has the real files and clocks. */
export const outside = <T>(run: () => T): T => context.exit(run);

export const later = (life: Life, ms: number, run: () => unknown): void =>
  after(life.world, ms, () => enter(life, run));

/** Lets all promises run that virtual time has woken. */
export async function settle(): Promise<void> {
  while (hasWoken) {
    hasWoken = false;
    await new Promise(setImmediate);
  }
}

/**
 * Asks something outside of the agent, which answers after a virtual millisecond. `step` names a call that
 * changes something.
 */
export function ask<T>(life: Life, work: () => T, step?: string): Promise<T> {
  return new Promise((resolve, reject) =>
    later(life, 1, () => {
      try {
        const result = outside(work);
        if (step !== undefined) life.onStep(step);
        if (!life.isDead) resolve(result);
      } catch (error) {
        reject(error);
      }
    }),
  );
}
