/** Finds the names in the mesh that match the typed text. */
import type { MeshState } from '../../../../protocol/base/contract/state.ts';
import { links } from './links.ts';

export interface Match {
  kind: string;
  name: string;
  href: string;
}

const MAX_MATCHES = 10;

const named = (kind: string, names: (string | null)[], href: (name: string) => string): Match[] =>
  [...new Set(names)].flatMap((name) => (name === null ? [] : { kind, name, href: href(name) }));

const namesOf = (list: { name: string }[]): string[] => list.map(({ name }) => name);

const everything = ({ hosts, services, tasks, volumes, domains, files }: MeshState): Match[] => [
  ...named(
    'stack',
    services.map(({ stack }) => stack),
    links.stack,
  ),
  ...named('service', namesOf(services), links.service),
  ...named('host', namesOf(hosts), links.host),
  ...named('volume', namesOf(volumes), (name) => links.volumes({ name })),
  ...named('domain', namesOf(domains), (name) => links.domains({ name })),
  ...files.map(({ kind, name }) => ({ kind, name, href: links.secrets({ name }) })),
  ...[...new Map(tasks.map(({ name, service }) => [name, service]))].map(([name, service]) => ({
    kind: 'task',
    name,
    href: links.service(service),
  })),
];

/** Every word must occur in the name or the kind. An exact match comes first, then names that begin with the text. */
export function matchesOf(mesh: MeshState, typed: string): Match[] {
  const text = typed.trim().toLowerCase();
  const words = text.split(/\s+/);
  const rank = ({ name }: Match): number => {
    const lower = name.toLowerCase();
    return lower === text ? 0 : lower.startsWith(text) ? 1 : 2;
  };
  return everything(mesh)
    .filter(({ kind, name }) => words.every((word) => name.toLowerCase().includes(word) || kind === word))
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, MAX_MATCHES);
}
