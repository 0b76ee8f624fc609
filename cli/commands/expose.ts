/** `shoal expose SERVICE NAME...`: gives a service domains, and waits until they are served. */
import { isWildcard, type Route, readRoutes, routeText } from '../../protocol/shared/route.ts';
import type { Context } from '../context.ts';
import { untilServed } from '../domains/wait.ts';
import { UsageError } from '../failure.ts';
import { type WaitOptions, withWaitOptions } from '../wait/settle.ts';
import type { CommandModule } from './command.ts';

type Options = { port?: string; path?: string; http?: boolean; www?: boolean } & WaitOptions;

const routesIn = (words: readonly string[]): Route[] => {
  const routes = readRoutes(words.join(' '));
  if ('why' in routes) throw new UsageError(routes.why);
  return routes;
};

/** Applies the flags to a route. A port or path in the route itself wins. */
const withFlags = (route: Route, { port, path = '', http = false, www }: Options): Route[] => {
  const isPlain = route.isPlain || http;
  if (route.redirect !== null) return [{ ...route, isPlain }];
  const [flags, ...more] = routesIn([
    `${route.name}${port === undefined ? '' : `:${port}`}/${path.replace(/^\//, '')}`,
  ]);
  if (!flags || more.length > 0)
    throw new UsageError('--port and --path take one value each, without spaces');
  const own = { ...route, isPlain, port: route.port ?? flags.port, path: route.path || flags.path };
  if (!www) return [own];
  if (isWildcard(own.name) || own.name.startsWith('www.'))
    throw new UsageError(
      `--www puts www. before a domain, which does not suit ${own.name}: write 'FROM -> TO' for other redirects`,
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
  const body = { routes: [...new Set(routes.map(routeText))].join() };
  const answer = await context.call('POST /services/:service/expose', { params: { service }, body });
  const text = `${answer.data.service} has ${answer.data.routes.join(', ')}`;
  return untilServed(
    context,
    { answer, text },
    routes.map(({ name }) => name),
    options,
  );
};

export const examples: CommandModule['examples'] = [
  ['shoal expose shop_web shop.example.com', 'serve the domain with HTTPS on every host'],
  ['shoal expose shop_web example.com --www', 'also send visitors of www.example.com there'],
  ['shoal expose shop_api example.com:3000/api', 'lead one path to port 3000 of the containers'],
  ['shoal expose wiki_web http://wiki.lan', 'serve a domain without HTTPS'],
];

export const define: CommandModule['define'] = (command, act) => {
  withWaitOptions(command)
    .argument('<service>', 'name or id of the service')
    .argument('<domains...>', "[http://]NAME[:PORT][/PATH], or 'FROM -> TO' for a redirect")
    .option(
      '--port <port>',
      'port of the containers (default: the first one in `ports`, else that of `expose`, else 80)',
    )
    .option('--path <path>', 'only requests for this path and those below it')
    .option('--www', 'redirect www.NAME to NAME')
    .option('--http', 'no HTTPS, and no certificate')
    .action((service: string, words: string[], options: Options) =>
      act((context) => expose(context, service, words, options)),
    );
};
