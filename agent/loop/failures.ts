/** The answers to commands that the loop could not finish. */
import { failure } from '../../protocol/base/failures/errors.ts';
import type { WriteFailure } from './progress.ts';

const CHECK = 'check the result before you repeat the command';

const firstLine = (text: string) => text.split('\n')[0];

export const coreCrashFailure = (error: string) =>
  failure('INTERNAL', `nothing was done: this is a bug in shoal (${firstLine(error)})`);

export const storeWriteFailure = ({ reason, isHung }: WriteFailure) =>
  isHung
    ? failure('TIMED_OUT', `this host may still save the change, but ${reason}: ${CHECK}`)
    : failure('READ_ONLY', `nothing was done: this host could not save the change (${firstLine(reason)})`);

export const savedButReloadedFailure = () =>
  failure('TIMED_OUT', `the change was saved, but this host had to reload its state: ${CHECK}`);
