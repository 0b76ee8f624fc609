/** Finds the route and the parameters of `METHOD path`. There are few patterns, so it tries them in turn. */
import { tryOr } from '../../../protocol/base/failures/try-or.ts';

export interface RouteMatch<R extends string> {
  route: R;
  params: Record<string, string>;
}

/**
 * Returns a function that gives the match, or the methods that this path allows. An empty list: no route has
 * this path.
 */
export function createRouter<R extends string>(routes: readonly R[]) {
  const all = routes.map((route) => {
    const [method = '', pathname = ''] = route.split(' ');
    return { route, method, pattern: new URLPattern({ pathname }) };
  });
  return (method: string, path: string): RouteMatch<R> | string[] => {
    for (const one of all) {
      const params = one.method === method && paramsOf(one.pattern, path);
      if (params) return { route: one.route, params };
    }
    return all.filter(({ pattern }) => paramsOf(pattern, path)).map((one) => one.method);
  };
}

/** Null: the path does not match, or has a wrong percent escape. */
function paramsOf(pattern: URLPattern, pathname: string): Record<string, string> | null {
  const groups = pattern.exec({ pathname })?.pathname.groups;
  if (!groups) return null;
  const decoded = () => Object.entries(groups).map(([name, part = '']) => [name, decodeURIComponent(part)]);
  return tryOr(null, () => Object.fromEntries(decoded()));
}
