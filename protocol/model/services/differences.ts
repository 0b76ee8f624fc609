/** Lists what differs between two specifications, with old and new values. */

import type { Difference } from '../../base/contract/results.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { HIDDEN, looksSecret } from '../../base/formats/passwords.ts';
import { IMAGE_LABEL } from '../../base/formats/spec.ts';
import { shorten } from '../../base/text/shorten.ts';
import { sameValue } from '../../base/wire/same.ts';
import { inWords } from './changes.ts';
import { isObject } from './parts.ts';

const MAX_VALUE = 200;

/** Returns no differences if a specification is absent: the service is then new or removed as a whole. */
export function differencesOf(before: ServiceSpec | undefined, after: ServiceSpec | undefined): Difference[] {
  if (!before || !after) return [];
  const [old, now] = [leavesOf(before), leavesOf(after)];
  // The label only repeats the new image.
  if (old.get('image') !== now.get('image'))
    for (const leaves of [old, now]) leaves.delete(`label ${IMAGE_LABEL}`);
  return [...new Set([...old.keys(), ...now.keys()])]
    .filter((key) => !sameValue(old.get(key) ?? null, now.get(key) ?? null))
    .sort()
    .map((key) => ({ key, before: textOf(key, old.get(key)), after: textOf(key, now.get(key)) }));
}

/** All values of a specification by their paths, such as `environment LOG_LEVEL`. */
function leavesOf(spec: ServiceSpec): Map<string, unknown> {
  const { TaskTemplate, Labels, ...rest } = spec;
  const { ContainerSpec, ForceUpdate, ...task } = TaskTemplate;
  const { Env = [], Labels: ContainerLabels, ...container } = ContainerSpec;
  const leaves = new Map<string, unknown>();
  for (const part of [rest, task, container]) collect(leaves, part, '');
  for (const [name, value] of Object.entries(Labels ?? {})) leaves.set(`label ${name}`, value);
  for (const [name, value] of Object.entries(ContainerLabels ?? {}))
    leaves.set(`container label ${name}`, value);
  for (const variable of Env ?? []) {
    const [name = '', ...value] = variable.split('=');
    leaves.set(`environment ${name}`, value.join('='));
  }
  return leaves;
}

function collect(leaves: Map<string, unknown>, part: object, path: string): void {
  for (const [key, value] of Object.entries(part)) {
    const at = path ? `${path} ${inWords(key)}` : inWords(key);
    if (isObject(value)) collect(leaves, value, at);
    else if (value !== null && value !== undefined && !(Array.isArray(value) && value.length === 0))
      leaves.set(at, value);
  }
}

function textOf(key: string, value: unknown): string | null {
  if (value === undefined) return null;
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  if (key !== 'image' && looksSecret(key, text)) return HIDDEN;
  return shorten(text, MAX_VALUE);
}
