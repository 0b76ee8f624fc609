/** Reads the common parts of Swarm requests: bodies, versions, and filters by id, name and label. */

import { ShapeError, type Validator } from '../../../../protocol/base/wire/shape.ts';
import { isPlainObject } from '../../../../protocol/model/services/parts.ts';
import { unsupportedKeyFault } from '../../../../protocol/model/services/unapplied.ts';
import { type DockerBodyKeys, dropUnknownKeys } from '../../../../protocol/views/swarm/api-keys.ts';
import { fromGoJson } from '../../../../protocol/views/swarm/go-json.ts';
import type { Labels } from '../../../../protocol/views/swarm/objects.ts';
import { DockerError, type DockerRequest } from '../handler.ts';
import { type DockerFilters, matchesLabelFilter, readJsonBody } from '../input.ts';

/** Reads the body without the keys that Docker ignores, and adds their paths to `ignored`. */
export async function readSwarmBody(
  request: DockerRequest,
  keys: DockerBodyKeys,
  ignored: string[] = [],
): Promise<Record<string, unknown>> {
  const body = dropUnknownKeys(fromGoJson((await readJsonBody(request)) ?? {}), keys, ignored);
  if (isPlainObject(body)) return body;
  throw new DockerError(400, 'request body: expected a JSON object');
}

/**
 * Checks the body, and refuses by name any of Docker's `keys` that `check` does not read. `advice` follows
 * that name.
 */
export async function readCheckedSwarmBody<T>(
  request: DockerRequest,
  keys: DockerBodyKeys,
  check: Validator<T>,
  advice: string,
): Promise<T> {
  const body = await readSwarmBody(request, keys);
  try {
    const known = check(body, '');
    const unapplied = unsupportedKeyFault(body, known);
    if (unapplied) throw new DockerError(400, `${unapplied}: ${advice}`);
    return known;
  } catch (error) {
    throw error instanceof ShapeError ? new DockerError(400, `invalid ${error.message}`) : error;
  }
}

export const idParam = ({ params }: DockerRequest): string => params['id'] ?? '';

export function objectVersionParam({ query }: DockerRequest, kind: string): number {
  const text = query.get('version') ?? '';
  if (/^\d+$/.test(text)) return Number(text);
  throw new DockerError(
    400,
    `invalid ${kind} version '${text}': use the Version.Index from inspecting the ${kind}`,
  );
}

export const matchesExact = (value: string | undefined, wanted: string[] | undefined): boolean =>
  wanted?.some((one) => one === value) ?? true;

export const matchesPrefix = (value: string, wanted: string[] | undefined): boolean =>
  wanted?.some((one) => value.startsWith(one)) ?? true;

export const COMMON_FILTERS = ['id', 'name', 'label'] as const;

export const matchesFilters = (
  filters: DockerFilters<(typeof COMMON_FILTERS)[number]>,
  id: string,
  name: string,
  labels: Labels | undefined,
): boolean =>
  matchesPrefix(id, filters.id) &&
  matchesPrefix(name, filters.name) &&
  matchesLabelFilter(labels, filters.label);
