/** Finds the handler of a request. The first route that matches wins. */
import { unescape as decode } from 'node:querystring';
import type { DockerHandler, DockerRoutes } from './handler.ts';

interface Found {
  handler: DockerHandler;
  params: Record<string, string>;
}

export function routerOf(routes: DockerRoutes): (method: string, path: string) => Found | null {
  const table = Object.entries(routes).map(([route, handler]) => ({ pattern: patternOf(route), handler }));
  return (method, path) => {
    const line = `${method} ${decode(path)}`;
    for (const { pattern, handler } of table) {
      const match = pattern.exec(line);
      if (match) return { handler, params: { ...match.groups } };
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
