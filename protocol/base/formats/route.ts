/** Reads and writes routes: the domains of a service, as its labels contain them. */

export const HTTP_PORT = 80;

/** Written as `[http://]NAME[:PORT][/PATH]`, or as `[http://]NAME -> OTHER` for a redirect. */
export interface DomainRoute {
  /** in lower case; `*.example.com` stands for all names one level below */
  name: string;
  /** such as `/api`; '': all paths */
  path: string;
  /**
   * port of the containers; null: the first one that the service publishes, else that of `expose`, else 80
   */
  port: number | null;
  /** the name has no HTTPS */
  isPlain: boolean;
  /** name that visitors are sent to */
  redirect: string | null;
}

const PART = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?';
export const DOMAIN_NAME_PATTERN = new RegExp(`^(?=.{1,253}$)(?![\\d.]+$)(?:\\*\\.)?${PART}(?:\\.${PART})*$`);
/** Caddy gives `{`, `*` and `%` a meaning in paths, so they are left out. */
const PATH = /^(?=.{0,200}$)(?:\/(?!\.\.?(?:\/|$))[\w.~@+=-]+)*$/;
const FORM = /^(?:(https?):\/\/)?([^:/]*)(?::([^/]*))?(.*)$/is;

export const isWildcardDomain = (name: string): boolean => name.startsWith('*.');

/** Returns a name that can be looked up or visited, also for a wildcard domain. */
export const sampleDomainName = (name: string): string => name.replace('*', 'any-name');

/** The form in which names are compared. */
export const normalizeDomain = (written: string): string => written.trim().toLowerCase().replace(/\.$/, '');

/** Returns why the name is not a valid domain, or null. */
export function domainNameFault(name: string): string | null {
  if (DOMAIN_NAME_PATTERN.test(name)) return null;
  if (/[^\0-~]/.test(name)) return 'write the name as it appears in DNS, with xn-- for non-ASCII characters';
  if (/^[\d.]+$/.test(name))
    return 'write a domain name, not an IP address: use `ports` to publish a service on IP addresses';
  return 'write a name such as shop.example.com';
}

export const isPortText = (text: string): boolean => /^[1-9]\d{0,4}$/.test(text) && Number(text) <= 65_535;

function readRoute(written: string): DomainRoute | { why: string } {
  const refused = (why: string) => ({ why: `'${written.slice(0, 100)}': ${why}` });
  const [from = '', to, ...more] = written.split('->');
  const [, scheme = '', host = '', port, rest = ''] = FORM.exec(from) ?? [];
  const name = normalizeDomain(host);
  const path = rest.replace(/\/\*?$/, '');
  const redirect = to === undefined ? null : normalizeDomain(to.replace(/^https?:\/\/|\/$/gi, ''));
  const fault = domainNameFault(name) ?? (redirect === null ? null : domainNameFault(redirect));
  if (fault !== null) return refused(fault);
  if (port !== undefined && !isPortText(port))
    return refused('after the colon write the port of the container, 1 to 65535');
  if (!PATH.test(path))
    return refused(
      'write a path such as /api/v1, with at most 200 characters: letters, digits and . _ ~ @ + = -',
    );
  if (
    redirect !== null &&
    (more.length > 0 || port || path || redirect === name || isWildcardDomain(redirect))
  )
    return refused('write a redirect with two names, such as www.example.com -> example.com');
  return { name, path, port: port ? Number(port) : null, isPlain: scheme.toLowerCase() === 'http', redirect };
}

/** The routes of a service are stored in a label, and no host reads a longer one. */
export const MAX_ROUTES_LABEL_LENGTH = 4_096;
export const TOO_MANY_ROUTES_TEXT = `the domains of a service may have ${MAX_ROUTES_LABEL_LENGTH} characters together: use a wildcard such as *.example.com, or spread them over several services`;

/** Reads routes that commas, spaces or new lines separate. */
export function readDomainRoutes(text: string): DomainRoute[] | { why: string } {
  const words = text
    .replace(/\s+/g, ' ')
    .replace(/ ?-> ?/g, '->')
    .split(/[ ,]/);
  const routes: DomainRoute[] = [];
  for (const word of words.filter((one) => one !== '')) {
    const route = readRoute(word);
    if ('why' in route) return route;
    routes.push(route);
  }
  return routes;
}

export const routeText = ({ name, path, port, isPlain, redirect }: DomainRoute): string =>
  `${isPlain ? 'http://' : ''}${name}${port ? `:${port}` : ''}${path}${redirect ? ` -> ${redirect}` : ''}`;

/** Two routes with one key would take the same requests. Caddy ignores the letter case of paths. */
export const routeKey = ({ name, path }: Pick<DomainRoute, 'name' | 'path'>): string =>
  name + path.toLowerCase();
