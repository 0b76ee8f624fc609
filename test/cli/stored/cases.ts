/** Registers a case only for the releases that have its data. `runIf` would report the others as skipped. */
import { describe, it } from 'vitest';

type Register = (name: string, body: () => void | Promise<void>) => void;

const leaveOut: Register = () => {};

export const itIf = (applies: boolean): Register => (applies ? it : leaveOut);
export const describeIf = (applies: boolean): Register => (applies ? describe : leaveOut);
