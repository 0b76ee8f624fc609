/** Says what a service keeps until a deploy has worked, in the words that the command line and the console share. */

import type { KeptPart } from '../contract/results.ts';

/** `port 8080/tcp, network shop_back` */
export const keptPartsText = (parts: readonly KeptPart[]): string =>
  parts.map(({ kind, name }) => (kind === 'service' ? 'the service itself' : `${kind} ${name}`)).join(', ');

export function keptLine(service: string, parts: readonly KeptPart[]): string {
  const others = keptPartsText(parts.filter(({ kind }) => kind !== 'service'));
  if (parts.every(({ kind }) => kind !== 'service'))
    return `${service} keeps ${others} until a deploy has worked`;
  const answers = others && `, and still answers at ${others}`;
  return `${service} is not removed until a deploy has worked${answers}`;
}
