/** Lets the rest of the agent read the core's state and give it commands. */
import type { WriteAcks } from '../../protocol/base/effect.ts';
import type { Command } from '../../protocol/base/input.ts';
import { ApiError } from '../base/api-error.ts';
import type { Loop } from './loop.ts';

export interface ApiAnswer<T> {
  data: T;
  kept?: WriteAcks;
  notInFile?: string[];
  plannedAt?: number;
  /** warnings of this route, beside those that every answer has */
  warnings?: string[];
}

export interface Core {
  loop: Pick<Loop, 'read' | 'command'>;
}

/** Runs a command in the core, and waits until it is acknowledged. Throws ApiError if the core refuses. */
export function submitCommand<T>({ loop }: Core, wanted: Command): Promise<ApiAnswer<T>> {
  return new Promise((resolve, reject) => {
    loop.command(wanted, (result) => {
      if (result.ok) resolve({ data: result.data as T, kept: result.kept });
      else reject(ApiError.from(result.failure));
    });
  });
}
