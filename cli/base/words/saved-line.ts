/** Says on how many hosts a change was saved. */
import type { ApiEnvelope } from '../../../protocol/base/contract/api.ts';

/** `saved on 4 of 5 hosts`; null: nothing was written. */
export const savedLine = ({ kept, freshness }: Omit<ApiEnvelope<unknown>, 'data'>): string | null => {
  if (!kept || kept.unchanged) return null;
  const { others, of } = kept;
  const rest = others < of ? '; the others get it in the background' : '';
  if (of > 0) return `saved on ${others + 1} of ${of + 1} hosts${rest}`;
  const isAlone = freshness.hosts.every(({ name, state }) => name === freshness.host || state === 'left');
  return isAlone ? `saved on ${freshness.host}` : `saved on ${freshness.host} only: no other host is alive`;
};
