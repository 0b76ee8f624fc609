/** `shoal expose SERVICE NAME...`: gives a service domains, and waits until they are served. */

import { PROXY_OPTIONS, readAccessRule } from '../../protocol/base/formats/access.ts';
import {
  type DomainRoute,
  isWildcardDomain,
  readDomainRoutes,
  routeText,
} from '../../protocol/base/formats/route.ts';
import { UsageError } from '../base/failure.ts';
import { createConsent, YES_HELP } from '../connection/consent.ts';
import { type Context, show } from '../connection/context.ts';
import { untilServicesProtected } from '../follow/domains/access-rules.ts';
import { untilServed } from '../follow/domains/wait.ts';
import { type WaitOptions, withWaitOptions } from '../follow/wait/settle.ts';
import { type CommandModule, collect } from './command.ts';

type Options = { port?: string; path?: string; access?: string; except?: string[] } & Partial<
  Record<'http' | 'www' | 'sticky' | 'stripPath' | 'httpsTask' | 'compress' | 'yes', boolean>
> &
  WaitOptions;

const routesIn = (words: readonly string[]): DomainRoute[] => {
  const routes = readDomainRoutes(words.join(' '));
  if ('why' in routes) throw new UsageError(routes.why);
  return routes;
};

/** Applies the flags to a route. A port or path in the route itself wins. */
const withFlags = (route: DomainRoute, { port, path = '', http = false, www }: Options): DomainRoute[] => {
  const isPlain = route.isPlain || http;
  if (route.redirect !== null) return [{ ...route, isPlain }];
  const [flags, ...more] = routesIn([
    `${route.name}${port === undefined ? '' : `:${port}`}/${path.replace(/^\//, '')}`,
  ]);
  if (!flags || more.length > 0)
    throw new UsageError('--port and --path take one value each, without spaces');
  const own = { ...route, isPlain, port: route.port ?? flags.port, path: route.path || flags.path };
  if (!www) return [own];
  if (isWildcardDomain(own.name) || own.name.startsWith('www.'))
    throw new UsageError(
      `--www cannot be used with ${own.name}, which is a wildcard or already starts with www: use 'FROM -> TO' for other redirects`,
    );
  return [own, { name: `www.${own.name}`, path: '', port: null, isPlain, redirect: own.name }];
};

const expose = async (
  context: Context,
  service: string,
  words: string[],
  options: Options,
): Promise<number> => {
  const routes = routesIn(words).flatMap((route) => withFlags(route, options));
  const { sticky, stripPath, httpsTask, compress, except = [] } = options;
  const access = options.access === undefined ? undefined : [options.access, ...except].join(', except ');
  const accessRule = readAccessRule(access ?? '');
  if ('why' in accessRule && (access !== undefined || except.length > 0))
    throw new UsageError(`--access: ${accessRule.why}`);
  const flags = { sticky, 'strip-path': stripPath, 'https-task': httpsTask, compress };
  const chosen = PROXY_OPTIONS.filter((option) => flags[option]);
  if (routes.length === 0 && (access === undefined || chosen.length > 0))
    throw new UsageError('specify a domain, such as shop.example.com');
  if (stripPath && routes.every(({ path }) => path === ''))
    throw new UsageError('--strip-path needs a path, as in example.com/api');
  const body = {
    routes: [...new Set(routes.map(routeText))].join(),
    access,
    ...(chosen.length > 0 && { options: chosen }),
  };
  const consent = createConsent(context, options.yes);
  const answer = await consent.send((confirm) =>
    context.call('POST /services/:service/expose', { params: { service }, query: { confirm }, body }),
  );
  for (const text of answer.data.notes ?? []) if (!consent.wasAsked({ text })) context.tell(`note: ${text}`);
  const has = [
    ...answer.data.routes.map((route) => `the domain ${route}`),
    ...(access === undefined ? [] : [`the access rule ${access}`]),
  ];
  const [text, names] = [`${answer.data.service} now has ${has.join(', ')}`, routes.map(({ name }) => name)];
  if (names.length === 0) show(context, answer, () => text);
  const served =
    names.length === 0
      ? 0
      : await untilServed(context, { answer, text, service: answer.data.service }, names, options);
  const own = [answer.data.service];
  return (await untilServicesProtected(context, access === undefined ? [] : own, own)) || served;
};

export const examples: CommandModule['examples'] = [
  ['shoal domain add shop_web shop.example.com', 'serve the domain with HTTPS on every host'],
  ['shoal domain add shop_web example.com --www', 'also redirect www.example.com to it'],
  ['shoal domain add shop_api example.com:3000/api', 'route one path to port 3000 of the containers'],
  ['shoal domain add wiki_web http://wiki.lan', 'serve a domain without HTTPS'],
];

export const define: CommandModule['define'] = (command, act) => {
  withWaitOptions(command)
    .argument('<service>', 'name or id of the service')
    .argument('[domains...]', "[http://]NAME[:PORT][/PATH], or 'FROM -> TO' for a redirect")
    .option(
      '--port <port>',
      'port of the containers (default: the first one in `ports`, else the first one in `expose`, else the only one that they listen on, else 80)',
    )
    .option('--path <path>', 'only requests for this path and those below it')
    .option('--www', 'redirect www.NAME to NAME')
    .option('--http', 'no HTTPS, and no certificate')
    .option('--access <rule>', 'the access rule for all domains of the service; `public` for none')
    .option(
      '--except <path>',
      'exempt this path from the access rule; /hooks/* covers all paths below /hooks (repeatable)',
      collect,
    )
    .option('--compress', 'send HTML, CSS, JavaScript, JSON and SVG with gzip')
    .option('--sticky', 'keep each visitor on the same replica, using a cookie')
    .option('--strip-path', 'remove the path before passing the request to a task')
    .option('--https-task', 'connect to the tasks over HTTPS, without verifying their certificate')
    .option('--yes', YES_HELP)
    .action((service: string, words: string[], options: Options) =>
      act((context) => expose(context, service, words, options)),
    );
};
