/**
 * Compares two specifications. `changes.ts` describes the result in brief, and `differences.ts` with its
 * values.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { BUILD_CHECKSUM_LABEL } from '../../base/formats/labels.ts';
import { IMAGE_LABEL } from '../../base/formats/spec.ts';
import { compareByKey } from '../../base/formats/state.ts';
import { sameValue } from '../../base/wire/same.ts';

/** `key` is a key of Docker's specification, or the name of a variable or label. */
export interface ChangedKey<Value = unknown> {
  key: string;
  before: Value | undefined;
  after: Value | undefined;
}

export interface SpecComparison {
  service: ChangedKey[];
  task: ChangedKey[];
  container: ChangedKey[];
  /** whole entries, such as `LEVEL=debug`, in the order of the specifications */
  variables: ChangedKey<string>[];
  labels: ChangedKey<string>[];
  containerLabels: ChangedKey<string>[];
  hasNewImage: boolean;
  isForced: boolean;
}

/** A change of these labels only repeats that the image is new. */
const OF_IMAGE: string[] = [IMAGE_LABEL, BUILD_CHECKSUM_LABEL];

export function compareSpecs(before: ServiceSpec, after: ServiceSpec): SpecComparison {
  const [old, now] = [partsOf(before), partsOf(after)];
  const hasNewImage = old.container.Image !== now.container.Image;
  return {
    service: changedKeys(old.service, now.service),
    task: changedKeys(old.task, now.task),
    container: changedKeys(old.container, now.container),
    variables: differingEntries(old.variables, now.variables),
    labels: changedKeys(old.labels, now.labels).filter(({ key }) => !hasNewImage || !OF_IMAGE.includes(key)),
    containerLabels: changedKeys(old.containerLabels, now.containerLabels),
    hasNewImage,
    isForced: old.forced !== now.forced,
  };
}

function partsOf({ TaskTemplate, Labels: labels, ...service }: ServiceSpec) {
  const { ContainerSpec, ForceUpdate, ...task } = TaskTemplate;
  const { Env, Labels: containerLabels, ...container } = ContainerSpec;
  const variables = new Map((Env ?? []).map((entry) => [entry.split('=', 1)[0] ?? '', entry]));
  return { service, task, container, variables, labels, containerLabels, forced: ForceUpdate ?? 0 };
}

/** Lists the keys whose values differ, by name. */
export const changedKeys = <Value>(
  old?: Record<string, Value>,
  now?: Record<string, Value>,
): ChangedKey<Value>[] =>
  // Clients may have sent null, which a default value of a parameter lets pass.
  differingEntries(new Map(Object.entries(old ?? {})), new Map(Object.entries(now ?? {}))).sort(compareByKey);

const differingEntries = <Value>(old: Map<string, Value>, now: Map<string, Value>): ChangedKey<Value>[] =>
  [...new Set([...now.keys(), ...old.keys()])]
    .map((key) => ({ key, before: unlessEmpty(old.get(key)), after: unlessEmpty(now.get(key)) }))
    .filter(({ before, after }) => !sameValue(before, after));

/** An empty value counts as absent. */
const unlessEmpty = <Value>(value: Value): Value | undefined =>
  value === null || (typeof value === 'object' && Object.keys(value).length === 0) ? undefined : value;
