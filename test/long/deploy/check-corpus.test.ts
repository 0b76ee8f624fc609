/**
 * `shoal deploy --check` and `--dry-run` agree on every compose file of the unit tests' corpus. This needs no
 * hosts.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'vitest';
import { folderWith, mistakeOf } from '../../unit/compose/check.ts';
import { VARIABLES } from '../../unit/compose/real/variables.ts';
import { readStructure, STRUCTURES } from '../../unit/compose/structures/read.ts';

it.each(STRUCTURES)('they agree on structures/%s', async (name) => {
  const { text, env, beside } = readStructure(name);
  await mistakeOf(folderWith(text, beside), [], env);
});

const real = join(import.meta.dirname, '../../unit/compose/real');
it.each(readdirSync(real).filter((name) => name.endsWith('.yml')))('they agree on real/%s', async (name) => {
  await mistakeOf(real, ['-f', name], VARIABLES);
});
