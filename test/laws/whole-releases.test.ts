/**
 * After a release that fails, every address that answered still answers from the same data, and each serving
 * task reaches what it reached. Nothing is open that neither file opens. After a success or the advised
 * rollback, clients get what a fresh deploy of one file gives.
 *
 * SHOAL_TEST_SEEDS sets the number of scenarios, and SHOAL_TEST_SEED the first one.
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import * as serviceLabels from '../../protocol/base/formats/service-labels.ts';
import { releaseSettings } from '../../protocol/model/services/release-settings.ts';
import { labelGroup } from '../../protocol/rows/records/label.ts';
import { EDITS, NOT_OF_FILES } from './whole/edits.ts';
import { changed, FIRST_FILE, type StackFile, specsOf } from './whole/files.ts';
import { playScenario } from './whole/play.ts';
import { type Scenario, scenarioOf } from './whole/scenarios.ts';

const FIRST_SEED = Number(process.env['SHOAL_TEST_SEED'] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 10) },
  (_, at) => FIRST_SEED + at,
);

const FULL_SPEC: ServiceSpec = {
  ...specsOf(changed(FIRST_FILE, { endpointMode: 'vip' })).at(-1)!,
  RollbackConfig: {},
};

it('has an edit for each setting of a release, and for each label that a file can set', () => {
  const labels = Object.values(serviceLabels).filter((key) => !NOT_OF_FILES.includes(key));
  const keys = [...Object.keys(releaseSettings(FULL_SPEC)), ...labels.map(labelGroup)];
  expect(keys.filter((key) => !EDITS.some((edit) => edit.key === key))).toEqual([]);
});

it.each(EDITS.filter(({ key }) => !['mounts', 'secret', 'owner'].includes(key)))(
  'the edit $name changes $key',
  ({ key, before, after }) => {
    const valuesIn = (file: StackFile): unknown[] =>
      specsOf(file).map((spec) => releaseSettings(spec)[key] ?? spec.Labels?.[key.replace('label.', '')]);
    expect(valuesIn(changed(FIRST_FILE, before, after))).not.toEqual(valuesIn(changed(FIRST_FILE, before)));
  },
);

it.each(SEEDS)('a release is whole, with seed %i', (seed) => playScenario(scenarioOf(seed)));

const PLAIN: Scenario = {
  seed: 1,
  hosts: 2,
  start: 'well',
  edits: [],
  failure: 'crash',
  action: 'pause',
  accident: 'none',
  accidentAfterMs: null,
  ending: 'advised rollback',
};

/** Few seeds draw these, and each has once broken the law. */
it.each<[string, Partial<Scenario>]>([
  ['drops a volume, whose host is then lost', { edits: ['no volume'], accident: 'host lost' }],
  ['leaves a network, and renames an alias', { edits: ['leaves a network', 'alias'] }],
  ['brings autoscale, and rolls back', { edits: ['shoal.autoscale'], action: 'rollback' }],
  ['adds an access rule', { edits: ['access rule'] }],
  ['adds an access rule, and waits for its migration', { edits: ['access rule'], failure: 'migration' }],
  ['adds an access rule, and changes a proxy option', { edits: ['access rule', 'proxy option'] }],
  ['drops an access rule, and moves the domain', { edits: ['no access rule', 'domain'] }],
  ['drops an access rule', { edits: ['no access rule'] }],
  ['drops an access rule, and rolls back', { edits: ['no access rule'], action: 'rollback' }],
  ['drops an access rule before a rollback', { edits: ['no access rule'], ending: 'stack rollback' }],
  ['has a new owner and a new password', { edits: ['new owner', 'password'] }],
  ['has a new owner with another port', { edits: ['new owner', 'published port'] }],
  ['renames a service with a volume', { edits: ['rename with a volume'] }],
  ['renames it, and waits for its migration', { edits: ['rename with a volume'], failure: 'migration' }],
  ['renames it, and is repeated', { edits: ['rename with a volume'], ending: 'same file' }],
  ['renames it with a new password', { edits: ['rename with a volume', 'password'] }],
  ['renames it, and its host reboots', { edits: ['rename with a volume'], accident: 'reboot' }],
  ['continues after its failure', { edits: ['both ports', 'domain'], action: 'continue' }],
  ['moves a neighbour to another port and network', { edits: ['port of a neighbour', 'network'] }],
  ['moves a neighbour, and is repeated', { edits: ['image and port of a neighbour'], ending: 'same file' }],
  [
    'moves a neighbour, and waits for its migration',
    { edits: ['domain of a neighbour'], failure: 'migration' },
  ],
  ['moves a neighbour beside a renamed service', { edits: ['port of a neighbour', 'rename'] }],
  ['leaves a private name for a public one', { edits: ['public name'] }],
  ['leaves a private name for a port', { edits: ['port for a private name'] }],
  ['renames a service and all its addresses', { edits: ['rename', 'published port', 'domain'] }],
  [
    'changes the password, rolls back, and is followed by another',
    {
      edits: ['password'],
      action: 'rollback',
      ending: 'second bad file',
      second: { edits: ['password'], failure: 'reservation' },
    },
  ],
])('a failed release is whole if it %s', (_, scenario) => playScenario({ ...PLAIN, ...scenario }));

it.each([
  ['joins a network', 'alias'],
  ['network', 'password'],
])('the rollback of a good release is whole after the edits %s and %s', (...edits) =>
  playScenario({ ...PLAIN, edits, failure: 'none' }),
);

it('a rollback that nobody waits for is whole after a good release has joined a network', () =>
  playScenario({ ...PLAIN, edits: ['joins a network'], failure: 'none', ending: 'detached rollback' }));
