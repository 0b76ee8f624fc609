/** Reads `x-shoal.autoscale` of a service: replicas that follow the load. */
import {
  type AutoscaleSetting,
  autoscaleLabel,
  MIN_TARGET_CPUS,
} from '../../../protocol/base/formats/autoscale.ts';
import { MAX_REPLICAS } from '../../../protocol/base/formats/spec.ts';
import type { ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, readInteger, readNanoCpus, reject, type Scope } from '../read/values.ts';
import { field, type Keys, readKeys, refused } from './key.ts';

const MAX_TARGET_CPUS = 1_000;

function readTarget(value: Value, scope: Scope): number | undefined {
  const nanoCpus = readNanoCpus(value, scope);
  if (nanoCpus === undefined) return undefined;
  const cpus = nanoCpus / 1e9;
  const isInRange = cpus >= MIN_TARGET_CPUS && cpus <= MAX_TARGET_CPUS;
  return isInRange
    ? cpus
    : expected(value, scope, `cores from ${MIN_TARGET_CPUS} to ${MAX_TARGET_CPUS}, such as 0.6`);
}

const KEYS: Keys<Partial<AutoscaleSetting>> = {
  max: field('max', (value, scope) =>
    readInteger(value, scope, 1, MAX_REPLICAS, `a number from 1 to ${MAX_REPLICAS}`),
  ),
  cpus: field('cpus', readTarget),
  min: refused('the minimum is deploy.replicas'),
};

export function readAutoscale(value: Value, draft: ServiceDraft, scope: Scope): void {
  if (value.kind !== 'map') return expected(value, scope, 'a map such as {max: 8}');
  const setting: Partial<AutoscaleSetting> = {};
  const mistakes = scope.report.problems.length;
  readKeys(KEYS, value, setting, scope);
  if (setting.max !== undefined) draft.autoscale = autoscaleLabel({ max: setting.max, cpus: setting.cpus });
  else if (scope.report.problems.length === mistakes)
    reject(value, scope, 'max is missing: add the highest number of replicas, such as max: 8');
}
