/** The names under which requests are counted (rule C59). */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { pathPrefixKeys } from '../../../protocol/network/domains/paths.ts';

it('a request counts for the first three starts of its path, without ids', () => {
  expect(pathPrefixKeys('GET', '/')).toEqual(['GET /']);
  expect(pathPrefixKeys('PUT', '/orders/17/items/x')).toEqual([
    'PUT /orders',
    'PUT /orders/#',
    'PUT /orders/#/items',
  ]);
});

it('whatever a visitor asks for gives short lines of plain text', async () => {
  await fc.assert(
    fc.property(fc.array(fc.string({ unit: 'binary', maxLength: 90 })), (segments) => {
      for (const start of pathPrefixKeys('GET', segments.join('/')))
        expect(start).toMatch(/^GET \/[ -~]{0,115}$/);
    }),
  );
});
