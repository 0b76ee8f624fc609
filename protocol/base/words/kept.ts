/**
 * Says what a service keeps until a deploy has worked, in the words that the command line and the console
 * share.
 */

import type { DeferredRemoval } from '../contract/results.ts';

/** `port 8080/tcp, network shop_back` */
export const describeDeferredParts = (parts: readonly DeferredRemoval[]): string =>
  parts.map(({ kind, name }) => (kind === 'service' ? 'the service itself' : `${kind} ${name}`)).join(', ');

export function deferredRemovalMessage(service: string, parts: readonly DeferredRemoval[]): string {
  const others = describeDeferredParts(parts.filter(({ kind }) => kind !== 'service'));
  if (parts.every(({ kind }) => kind !== 'service'))
    return `${service} keeps ${others} until a deploy has worked`;
  const answers = others && `, and still answers at ${others}`;
  return `${service} is not removed until a deploy has worked${answers}`;
}
