/**
 * Kinds decide, whatever the words are. Only a row or an answer of 0.5, which has no kind, is read by its
 * words.
 */
import { expect, it } from 'vitest';
import { ApiError } from '../../../agent/base/api-error.ts';
import { awaitAccepted, kindOfError } from '../../../agent/between/calls/opening.ts';
import { commandCall } from '../../../agent/between/calls/order.ts';
import { FAILURE_KINDS } from '../../../protocol/base/contract/errors.ts';
import { plainObject } from '../../../protocol/base/wire/shape.ts';
import { rollbackCause } from '../../../protocol/base/words/older.ts';
import { rolloutKind } from '../../../protocol/rows/records/rollout.ts';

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

const VERDICT = '9 of 10 requests for a.test failed with the new release, and 0 % before';

it.each([
  [{ why: 'other words', isOfRequests: true }, true],
  [{ why: VERDICT, isOfRequests: false }, false],
  [{ why: VERDICT }, true],
  [{ why: 'other words' }, false],
])('a stored rollback with %o is one for requests: %s', (cause, expected) => {
  const back = { from: 'b', to: 'a', times: 1, at: 1, ...cause };
  const row = rolloutKind.parse({ generation: 'b', slots: [], floor: '', back }, '');
  expect(rollbackCause(row.back!).isOfRequests).toBe(expected);
});
