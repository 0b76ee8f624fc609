/** All addresses of the console. They stand behind `#`, so the server has one page and every view can be bookmarked. */
import { signal } from '@preact/signals';

type Query = Record<string, string | number | boolean | null | undefined>;

/** The parts of `#/SCREEN/NAME/TAB?QUERY`; a missing part is empty. */
export interface ScreenProps {
  name: string;
  tab: string;
  query: URLSearchParams;
}

function href(parts: (string | undefined)[], query: Query = {}): string {
  const given = Object.entries(query).filter(([, value]) => value || value === 0);
  const search = new URLSearchParams(given.map(([key, value]) => [key, String(value)])).toString();
  return `#/${parts.flatMap((part) => (part ? encodeURIComponent(part) : [])).join('/')}${search && `?${search}`}`;
}

export const links = {
  map: (query?: Query) => href([], query),
  host: (name: string) => href(['hosts', name]),
  stack: (name?: string) => href(['stacks', name]),
  service: (name: string, tab?: string, query?: Query) => href(['services', name, tab], query),
  logs: (query?: Query) => href(['logs'], query),
  shell: (task: string) => href(['shell', task]),
  timeline: (query?: Query) => href(['timeline'], query),
  volumes: (query?: Query) => href(['volumes'], query),
  names: (query?: Query) => href(['names'], query),
  alerts: () => href(['alerts']),
  invites: () => href(['invites']),
};

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

function current(): ScreenProps & { screen: string } {
  const [path = '', ...search] = location.hash.split('?');
  const [, screen = '', name = '', tab = ''] = path.split('/').map(decoded);
  return { screen, name, tab, query: new URLSearchParams(search.join('?')) };
}

export const address = signal(current());

addEventListener('hashchange', () => {
  address.value = current();
});

export function go(to: string): void {
  location.hash = to;
}

/** Changes the address without a new entry in the browser's history, as a filter does while one types. */
export function replaceAddress(to: string): void {
  history.replaceState(null, '', to);
  address.value = current();
}
