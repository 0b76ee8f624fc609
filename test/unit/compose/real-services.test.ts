/**
 * Compose files as people write them, in `real/`. They are taken as they are, and services have all that
 * `docker stack deploy` asks for. `real/record.ts` has recorded that.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type Loaded, loadCompose } from '../../../cli/compose/load.ts';
import { ComposeError } from '../../../cli/compose/report.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { checkSpec } from '../../../protocol/model/services/check.ts';
import { asShoal } from './real/same.ts';
import { VARIABLES } from './real/variables.ts';

const folder = join(import.meta.dirname, 'real');
const files = readdirSync(folder).filter((name) => name.endsWith('.yml'));
const { cases }: { cases: Record<string, ServiceSpec[] | string> } = JSON.parse(
  readFileSync(join(folder, 'recorded.json'), 'utf8'),
);

const read = (file: string): Loaded | string => {
  try {
    const loaded = loadCompose({ files: [file], stack: 'st', cwd: folder, env: VARIABLES });
    for (const service of loaded.services) expect(checkSpec(service)).toEqual({ spec: service });
    return loaded;
  } catch (error) {
    if (error instanceof ComposeError) return error.message;
    throw error;
  }
};

it.each(files)('%s is taken as it is', (file) => {
  expect(read(file)).toHaveProperty('services');
});

const compared = files.flatMap((file) => {
  const [specs, loaded] = [cases[file], read(file)];
  if (typeof specs !== 'object' || typeof loaded === 'string') return [];
  return specs.map((spec) => [spec.Name, file, spec, loaded.services] as const);
});

describe('a service has all that `docker stack deploy` asks for', () => {
  it.each(compared)('%s of %s', (name, _, spec, services) => {
    const own = services.find((service) => service.Name === name);
    expect(own).toMatchObject(asShoal(spec));
  });
});
