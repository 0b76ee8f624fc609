/** Generates changes of routes and access rules, for the laws of rule E17. */

import type { User } from '../../../../protocol/base/contract/rights.ts';
import { readDomainRoutes } from '../../../../protocol/base/formats/route.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { hash32 } from '../../../../protocol/base/random.ts';
import { CI, deploying, spec } from '../users.ts';

export const NAMES = ['a.preview.test', 'b.preview.test', '*.preview.test'];
export const PATHS = ['', '/admin', '/admin/api'];

export const STAFF: Command = {
  command: 'putObject',
  type: 'access-rule',
  name: 'staff',
  value: { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] },
};

export const site = (name: string, host: string, access?: string) =>
  spec(name, {}, { Labels: { 'shoal.host': host, ...(access && { 'shoal.access': access }) } });

export function routeChanges(seed: number, count: number, moreLabels: string[] = []) {
  let draws = 0;
  const pick = <T>(...all: T[]): T => all[(hash32(`${draws++} of seed ${seed}`) >>> 8) % all.length]!;
  const route = () => pick(...NAMES) + pick(...PATHS);
  const label = () =>
    pick(undefined, undefined, 'public', 'staff', 'staff', 'staff, except /admin/*', ...moreLabels);
  return Array.from({ length: count }, (): { command: Command; user: User | undefined } => {
    const stack = pick('shop', 'shop', 'pr-1');
    const service = `${stack}_${pick('web', 'api', 'office')}`;
    const services = pick([service], [service, `${stack}_more`]).map((name) => site(name, route(), label()));
    const deploy = deploying(stack, services, { prune: pick(true, false, false) });
    const routes = readDomainRoutes(route()) as [];
    const command = pick<Command>(
      deploy,
      deploy,
      deploy,
      { command: 'removeServices', services: [service] },
      { command: 'expose', service, routes, access: pick(undefined, label()) },
      pick<Command>(
        { command: 'unexpose', routes },
        { command: 'rollbackStack', stack },
        { command: 'removeStack', stack },
        { command: 'revoke', stack, grants: [{ kind: 'domain', name: route() }] },
      ),
    );
    return { command, user: pick(undefined, undefined, CI) };
  });
}
