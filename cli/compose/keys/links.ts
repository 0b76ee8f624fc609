/**
 * Reads `links` of a service: other services, each with an optional alias. `resolve/container-names.ts` adds the
 * aliases to DNS.
 */
import type { LinkDraft, ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, readList, readText, type Scope } from '../read/values.ts';
import { field, type Key } from './key.ts';

const readLink = (value: Value, scope: Scope): LinkDraft | undefined => {
  const text = readText(value, scope);
  if (text === undefined) return undefined;
  const [service = '', alias = service, ...rest] = text.split(':');
  return service && alias && rest.length === 0
    ? { at: value.at, service, alias }
    : expected(value, scope, 'SERVICE or SERVICE:NAME');
};

export const SERVICE_LINKS: Key<ServiceDraft> = field('links', (value, scope) =>
  readList(value, scope, 'services', readLink),
);
