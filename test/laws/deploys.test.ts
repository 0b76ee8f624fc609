/**
 * Law: a deploy works or is undone, as a whole, whoever is or isn't watching. Where that could leave old code
 * on new data, only the services that fail go back.
 *
 * After each command, and after a reboot, clients get the last entry of each service's list, and the exit
 * code agrees. In every second, the addresses of both releases answer, no other address is open, no third
 * release runs, no older database or migration starts, and each container has its networks.
 *
 * SHOAL_TEST_SEEDS sets the number of sequences, and SHOAL_TEST_SEED the first one.
 */

import { it } from 'vitest';
import { CASES } from './deploys/cases.ts';
import { sequenceOf } from './deploys/draw.ts';
import { play } from './deploys/play.ts';

const FIRST_SEED = Number(process.env['SHOAL_TEST_SEED'] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 4) },
  (_, at) => FIRST_SEED + at,
);

it.each(SEEDS)('each deploy works or is undone, with seed %i', (seed) => play(sequenceOf(seed)));

it.each(Object.entries(CASES))('%s keeps the law', (_, sequence) => play(sequence));
