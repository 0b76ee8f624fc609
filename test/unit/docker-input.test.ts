/** The parsers of Docker's API, with any input. */
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { demuxStream } from '../../agent/drivers/engine/docker/frames.ts';
import { DockerError, forAdmins } from '../../agent/serve/docker-api/handler.ts';
import { dockerFiltersOf, matchesLabelFilter, queryTimeMs } from '../../agent/serve/docker-api/input.ts';
import { dockerRouter } from '../../agent/serve/docker-api/serve.ts';
import { dockerStreamFrame } from '../../agent/serve/docker-api/streams.ts';
import { splitApiVersion } from '../../agent/serve/docker-api/version.ts';

const SEEDED = { seed: 1, numRuns: 300 };
const word = fc.string({ unit: 'grapheme', minLength: 1 }).filter((text) => text !== '__proto__');
const asked = (filters: string) => ({ query: new URLSearchParams({ filters }) });

it('both forms of filters mean the same', async () => {
  const holds = (values: string[]): void => {
    for (const name of [values, Object.fromEntries(values.map((value) => [value, true]))])
      expect(dockerFiltersOf(asked(JSON.stringify({ name })), ['name']).name?.sort()).toEqual(
        values.toSorted(),
      );
  };
  await fc.assert(fc.property(fc.uniqueArray(word, { minLength: 1 }), holds), SEEDED);
  expect(() => dockerFiltersOf(asked('{"colour":["red"]}'), ['name'])).toThrow("Invalid filter 'colour'");
});

it('any filter, time or version is read or refused as a bad request', async () => {
  const holds = (text: string): void => {
    for (const read of [
      () => dockerFiltersOf(asked(text)),
      () => queryTimeMs(asked(text), 'filters'),
      () => splitApiVersion(`/v${text}/x`).version,
    ]) {
      let result: unknown;
      try {
        result = read();
      } catch (error) {
        expect(error instanceof DockerError && error.status).toBe(400);
      }
      expect(result).not.toBeNaN();
    }
  };
  await fc.assert(fc.property(fc.oneof(word, fc.json(), fc.stringMatching(/^[\d.]+$/)), holds), SEEDED);
});

it('a label filter needs each key, and the whole value if it has one', () => {
  const filters = [['a'], ['a=b=c', 'e='], ['a=b'], ['a', 'constructor']];
  expect(filters.map((wanted) => matchesLabelFilter({ a: 'b=c', e: '' }, wanted))).toEqual([
    true,
    true,
    false,
    false,
  ]);
});

it('a name in a path reaches its handler unchanged, also with slashes', async () => {
  const find = dockerRouter({ '* /containers/*name/:action': forAdmins(() => ({})) });
  const holds = (parts: string[]): void => {
    const path = `/containers/${parts.map(encodeURIComponent).join('/')}/json`;
    expect(find('GET', path)?.params).toEqual({ name: parts.join('/'), action: 'json' });
  };
  await fc.assert(fc.property(fc.array(word, { minLength: 1 }), holds), SEEDED);
});

it('frames are read back as they were written', async () => {
  const bytes = Buffer.concat([dockerStreamFrame('stdout', 'grüße\n'), dockerStreamFrame('stderr', '✗')]);
  const frames = await Readable.from(demuxStream(Readable.from([bytes]))).toArray();
  expect(frames.map((frame) => `${frame.stream} ${frame.bytes}`)).toEqual(['stdout grüße\n', 'stderr ✗']);
});
