/** Reads the common parts of Swarm requests: bodies, versions, and filters by id, name and label. */

import { type Check, ShapeError } from '../../../../protocol/base/wire/shape.ts';
import { isObject } from '../../../../protocol/model/services/parts.ts';
import { unappliedKey } from '../../../../protocol/model/services/unapplied.ts';
import { type ApiKeys, withApiKeys } from '../../../../protocol/views/swarm/api-keys.ts';
import { fromGoJson } from '../../../../protocol/views/swarm/go-json.ts';
import type { Labels } from '../../../../protocol/views/swarm/objects.ts';
import { DockerError, type DockerRequest } from '../handler.ts';
import { type Filters, hasLabels, jsonOf } from '../input.ts';

/** Reads the body without the keys that Docker ignores, and adds their paths to `ignored`. */
export async function bodyOf(
  request: DockerRequest,
  keys: ApiKeys,
  ignored: string[] = [],
): Promise<Record<string, unknown>> {
  const body = withApiKeys(fromGoJson((await jsonOf(request)) ?? {}), keys, ignored);
  if (isObject(body)) return body;
  throw new DockerError(400, 'request body: expected a JSON object');
}

/** Checks the body, and refuses by name any of Docker's `keys` that `check` does not read. `advice` follows that name. */
export async function checkedBody<T>(
  request: DockerRequest,
  keys: ApiKeys,
  check: Check<T>,
  advice: string,
): Promise<T> {
  const body = await bodyOf(request, keys);
  try {
    const known = check(body, '');
    const unapplied = unappliedKey(body, known);
    if (unapplied) throw new DockerError(400, `${unapplied}: ${advice}`);
    return known;
  } catch (error) {
    throw error instanceof ShapeError ? new DockerError(400, `invalid ${error.message}`) : error;
  }
}

export const idIn = ({ params }: DockerRequest): string => params['id'] ?? '';

export function versionIn({ query }: DockerRequest, kind: string): number {
  const text = query.get('version') ?? '';
  if (/^\d+$/.test(text)) return Number(text);
  throw new DockerError(
    400,
    `invalid ${kind} version '${text}': use the Version.Index from inspecting the ${kind}`,
  );
}

export const isAmong = (value: string | undefined, wanted: string[] | undefined): boolean =>
  wanted?.some((one) => one === value) ?? true;

export const beginsWith = (value: string, wanted: string[] | undefined): boolean =>
  wanted?.some((one) => value.startsWith(one)) ?? true;

export const COMMON_FILTERS = ['id', 'name', 'label'] as const;

export const matches = (
  filters: Filters<(typeof COMMON_FILTERS)[number]>,
  id: string,
  name: string,
  labels: Labels | undefined,
): boolean =>
  beginsWith(id, filters.id) && beginsWith(name, filters.name) && hasLabels(labels, filters.label);
