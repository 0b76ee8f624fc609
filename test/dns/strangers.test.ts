import { expect, test } from 'vitest';
import { createDnsRateLimiter } from '../../agent/drivers/dns/rate-limit.ts';

test('a network of strangers gets its share, then every second answer empty, and later its share again', () => {
  let nowMs = 0;
  const admit = createDnsRateLimiter(() => nowMs);
  const many = (network: string) =>
    Object.groupBy(
      Array.from({ length: 400 }, (_, i) => admit(`${network}.${i % 256}`)),
      (treatment) => treatment,
    );
  expect(many('198.18.0')).toMatchObject({ answer: { length: 200 }, truncate: { length: 100 } });
  expect(many('198.18.1').answer).toHaveLength(200);
  nowMs = 500;
  expect(many('198.18.0').answer).toHaveLength(50);
});
