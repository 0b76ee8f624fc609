/**
 * Reads the keys by which a container shares its network, processes or volumes: with its host, or with a
 * container of another service.
 */
import type { ServiceDraft, ShareDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, readList, readText, rejectUnsupported, type Scope } from '../read/values.ts';
import { field, type Key } from './key.ts';

const listed = (words: readonly string[]): string => [...words, 'service:NAME'].join(', ');

const readShare =
  (modes: readonly string[]) =>
  (value: Value, scope: Scope): ShareDraft | undefined => {
    const text = readText(value, scope);
    // An empty value, as from a variable with an empty default, shares nothing.
    if (!text) return undefined;
    const [, kind, name] = /^(service|container):(.+)$/.exec(text) ?? [];
    if (kind === 'container') return refuseContainer(value, scope);
    if (name !== undefined) return { at: value.at, service: name };
    return modes.includes(text)
      ? { at: value.at, mode: text }
      : expected(value, scope, `one of ${listed(modes)}`);
  };

const refuseContainer = (value: Value, scope: Scope): undefined =>
  rejectUnsupported(value, scope, 'use the name of a service in this file; container names change');

const readSource = (value: Value, scope: Scope): ShareDraft | undefined => {
  const text = readText(value, scope);
  if (text === undefined) return undefined;
  if (text.startsWith('container:')) return refuseContainer(value, scope);
  const [, service, mode] = /^(?:service:)?([^:]+)(?::(ro|rw))?$/.exec(text) ?? [];
  return service === undefined
    ? expected(value, scope, 'SERVICE or SERVICE:ro')
    : { at: value.at, service, isReadOnly: mode === 'ro' };
};

export const SERVICE_NETWORK_MODE: Key<ServiceDraft> = field(
  'networkMode',
  readShare(['host', 'bridge', 'none']),
);
export const SERVICE_PID: Key<ServiceDraft> = field('pid', readShare(['host']));
export const SERVICE_IPC: Key<ServiceDraft> = field(
  'ipc',
  readShare(['host', 'private', 'shareable', 'none']),
);
export const SERVICE_VOLUMES_FROM: Key<ServiceDraft> = field('volumesFrom', (value, scope) =>
  readList(value, scope, 'services', readSource),
);
