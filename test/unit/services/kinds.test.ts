/** Kinds decide, whatever the words are. */
import { expect, it } from 'vitest';
import { ApiError } from '../../../agent/base/api-error.ts';
import { awaitAccepted, kindOfError } from '../../../agent/between/calls/opening.ts';
import { commandCall } from '../../../agent/between/calls/order.ts';
import { FAILURE_KINDS } from '../../../protocol/base/contract/errors.ts';
import { plainObject } from '../../../protocol/base/wire/shape.ts';

async function kindAtCaller(error: ApiError): Promise<unknown> {
  const sent: Uint8Array[] = [];
  const stream = {
    write: (bytes: Uint8Array) => sent.push(bytes),
    read: () => sent.shift(),
    end: () => undefined,
  } as never;
  await commandCall('try', plainObject, () => Promise.reject(error)).serve(null, {}, stream);
  return awaitAccepted(stream, 'try', { name: 'h2', version: '' }).catch(kindOfError);
}

it.each(FAILURE_KINDS)('a refusal reaches another host as %s', async (kind) => {
  expect(await kindAtCaller(new ApiError('BUSY', 'other words', kind))).toBe(kind);
});
