/**
 * All addresses of the console. They are in the URL fragment, so the server has one page and every view can
 * be bookmarked.
 */
import { signal } from '@preact/signals';
import { SCREENS, type ScreenProps } from './screens.ts';

type Query = Record<string, string | number | boolean | null | undefined>;

function href(parts: (string | undefined)[], query: Query = {}): string {
  const given = Object.entries(query).filter(([, value]) => value || value === 0);
  const search = new URLSearchParams(given.map(([key, value]) => [key, String(value)])).toString();
  return `#/${parts.flatMap((part) => (part ? encodeURIComponent(part) : [])).join('/')}${search && `?${search}`}`;
}

type Links = {
  [Key in keyof typeof SCREENS]: (typeof SCREENS)[Key] extends { isNamed: true }
    ? (name: string, tab?: string, query?: Query) => string
    : (query?: Query) => string;
};

const linkTo = (path: string) => (first?: string | Query, tab?: string, query?: Query) =>
  typeof first === 'string' ? href([path, first, tab], query) : href([path], first);

export const links = Object.fromEntries(
  Object.entries(SCREENS).map(([key, { path }]) => [key, linkTo(path)]),
) as Links;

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

export function navigate(to: string): void {
  location.hash = to;
}

/** Changes the address without a new entry in the browser's history, as a filter does while one types. */
export function replaceAddress(to: string): void {
  history.replaceState(null, '', to);
  address.value = current();
}

/** Sets or removes parameters of the present address. */
export function changeQuery(changes: Query): void {
  const { screen, name, tab, query } = address.value;
  replaceAddress(href([screen, name, tab], { ...Object.fromEntries(query), ...changes }));
}
