/**
 * Compose files with the structure of those that people run are taken, and 20 of them give the services that
 * Docker's client posts.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { load, mistakes } from './load-text.ts';
import { asShoal } from './real/same.ts';
import { FOLDER, readStructure, STRUCTURES } from './structures/read.ts';

/**
 * One names no image without a variable and a file that is not there; the other needs a service of a profile,
 * as with Docker.
 */
const REFUSED = ['082.yml', '088.yml'];

it.each(STRUCTURES)('%s is taken, unless Docker refuses it too', (name) => {
  const { text, ...options } = readStructure(name);
  expect(mistakes(text, options).length > 0).toBe(REFUSED.includes(name));
});

const { cases }: { cases: Record<string, ServiceSpec[]> } = JSON.parse(
  readFileSync(new URL('structures/recorded.json', import.meta.url), 'utf8'),
);

describe('services have all that `docker stack deploy` asks for', () => {
  it.each(Object.entries(cases))('%s', (name, specs) => {
    const { text, ...options } = readStructure(name);
    const loaded = JSON.stringify(load(text, options).services);
    const services: ServiceSpec[] = JSON.parse(loaded.replaceAll(/(?<=")[^"]*\/shoal-compose-\w+/g, FOLDER));
    expect(services).toHaveLength(specs.length);
    for (const spec of specs)
      expect(services.find(({ Name }) => Name === spec.Name)).toMatchObject(asShoal(spec));
  });
});
