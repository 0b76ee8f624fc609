/**
 * Gives a fixed seed to each property test that names none, so that a red test means a fault in the change
 * under test.
 */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.SHOAL_TEST_SEED ?? 1) });
