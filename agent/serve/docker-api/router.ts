/** Returns the function that finds the route of a request. The first route that matches wins. */
import { unescape as decode } from 'node:querystring';
import type { DockerRoute, DockerRoutes } from './handler.ts';

interface Found extends DockerRoute {
  params: Record<string, string>;
}

export function dockerRouter(routes: DockerRoutes): (method: string, path: string) => Found | null {
  const table = Object.entries(routes).map(([key, route]) => ({ pattern: patternOf(key), route }));
  return (method, path) => {
    const line = `${method} ${decode(path)}`;
    for (const { pattern, route } of table) {
      const match = pattern.exec(line);
      if (match) return { ...route, params: { ...match.groups } };
    }
    return null;
  };
}

function patternOf(route: string): RegExp {
  const source = route
    .replace(/^\*/, '\\w+')
    .replace(/:(\w+)/g, '(?<$1>[^/]+)')
    .replace(/\*(\w+)/g, '(?<$1>.+)');
  return new RegExp(`^${source}/?$`, 's');
}
