import type { Thing } from '../../engine.ts';
import type { Filter, Item } from './filter.ts';

/** Refuses a host that lacks a file, device, runtime or processor which the task needs. */
export const things: Filter = {
  name: 'things',
  refuse: ({ lacks }, { things: needed }) => {
    const missing = needed.find((thing) => lacks.includes(thing));
    return missing === undefined ? null : refusalOf(missing);
  },
};

const refusalOf = (thing: Thing): string => `has no ${inWords(thing).replace(/^(the|an?) /, '')}`;

function inWords(thing: Thing): string {
  const at = thing.indexOf(':');
  const [kind, name] = [thing.slice(0, at), thing.slice(at + 1)];
  if (kind === 'path') return name;
  if (kind === 'gpu') return 'a GPU';
  return kind === 'platform' ? `a processor for ${name}` : `the ${kind} ${name}`;
}

/**
 * Turns the reason for which `refuse` left out every host into one line, such as `no host has /dev/ttyUSB0`.
 * `isAll`: no host is away that might meet the requirement.
 */
export function missingEverywhere(
  { things: needed }: Pick<Item, 'things'>,
  reason: string,
  isAll: boolean,
): string | undefined {
  const missing = needed.find((thing) => reason === refusalOf(thing));
  return missing && `no host ${isAll ? '' : 'that is alive '}has ${inWords(missing)}`;
}
