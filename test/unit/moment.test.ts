/** Times for `--since` and `--until`, in every form that Docker's flags accept. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { parseMoment } from '../../cli/base/text/moment.ts';

const iso = (text: string): string => new Date(parseMoment(text)).toISOString();

describe('in the time zone of Kolkata', () => {
  beforeEach(() => {
    vi.stubEnv('TZ', 'Asia/Kolkata');
  });
  afterEach(() => {
    vi.unstubAllEnvs();
  });

  it.each([
    ['2026-12-21', '2026-12-20T18:30:00.000Z'],
    ['2026-12-21T00', '2026-12-20T18:30:00.000Z'],
    ['2026-12-21T00:00', '2026-12-20T18:30:00.000Z'],
    ['2026-12-21 06:00:01', '2026-12-21T00:30:01.000Z'],
    ['2026-12-21T06:00:01.250', '2026-12-21T00:30:01.250Z'],
    ['2026-12-21Z', '2026-12-21T00:00:00.000Z'],
    ['2026-12-21T06Z', '2026-12-21T06:00:00.000Z'],
    ['2026-12-21+01:00', '2026-12-20T23:00:00.000Z'],
    ['2026-12-21T06:00:00.123456789-02:00', '2026-12-21T08:00:00.123Z'],
    ['1766275200', '2025-12-21T00:00:00.000Z'],
    ['1766275200.5', '2025-12-21T00:00:00.500Z'],
    ['0', '1970-01-01T00:00:00.000Z'],
  ])('%s', (text, moment) => expect(iso(text)).toBe(moment));
});

it('a duration means that long ago', () => {
  expect(parseMoment('1m30s', 100_000)).toBe(10_000);
  expect(parseMoment('1d', 100_000_000)).toBe(13_600_000);
});

it.each([
  '',
  'yesterday',
  '2026-02-30',
  '2026-13-01',
  '2026-12-21T25:00',
  '2026-12-21T',
  '21.12.2026',
  '10 m',
])('%j is refused', (text) => expect(() => parseMoment(text)).toThrow('Expected a duration'));
