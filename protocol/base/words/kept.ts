/** Says what a service keeps until a deploy has worked, in the words that the command line and the console share. */

import { isServiceItself, type KeptPart } from '../contract/results.ts';

/** `port 8080/tcp, network shop_back` */
export const keptPartsText = (parts: readonly KeptPart[]): string =>
  parts
    .map((part) => (isServiceItself(part) ? 'the service itself' : `${part.kind} ${part.name}`))
    .join(', ');

export function keptLine(service: string, parts: readonly KeptPart[]): string {
  const others = keptPartsText(parts.filter((part) => !isServiceItself(part)));
  if (!parts.some(isServiceItself)) return `${service} keeps ${others} until a deploy has worked`;
  const answers = others && `, and still answers at ${others}`;
  return `${service} is not removed until a deploy has worked${answers}`;
}
