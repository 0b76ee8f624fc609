/**
 * All placement filters. The first one that refuses a host gives the reason. To add a filter, write its file and list it
 * here.
 */
import { availability } from './availability.ts';
import { cores } from './cores.ts';
import { data } from './data.ts';
import { disk } from './disk.ts';
import { engine } from './engine.ts';
import { expression } from './expression.ts';
import { files } from './files.ts';
import type { Candidate, Filter, Item } from './filter.ts';
import { ownHost } from './own-host.ts';
import { pause } from './pause.ts';
import { ports } from './ports.ts';
import { replicas } from './replicas.ts';
import { requirements } from './requirements.ts';
import { room } from './room.ts';
import { site } from './site.ts';
import { followers, leader } from './together.ts';

const FILTERS: Filter[] = [
  ownHost,
  data,
  leader,
  site,
  expression,
  requirements,
  cores,
  files,
  availability,
  engine,
  disk,
  pause,
  replicas,
  ports,
  room,
  followers,
];

export function firstRefusal(candidate: Candidate, item: Item): { filter: string; reason: string } | null {
  for (const filter of FILTERS) {
    const reason = filter.refuse(candidate, item);
    if (reason !== null) return { filter: filter.name, reason };
  }
  return null;
}
