/** The agent's routes that a restore uses, on a simulated host. Routes that would ask Docker, a registry or another host have stand-ins. */

import { HANDLERS } from '../../agent/api/endpoints/index.ts';
import { type OwnRoutes, ownRoutes } from '../../agent/api/own-routes.ts';
import { beginRestore } from '../../agent/api/restore/restore.ts';
import type { Loop } from '../../agent/loop/loop.ts';
import { readBody } from '../../agent/requests/body.ts';
import { deployBody } from '../../agent/requests/deploy-body.ts';
import { ApiError, command, type Handlers, type Request } from '../../agent/requests/handler.ts';
import type { Restored } from '../../protocol/contract/restore.ts';
import type { Host } from '../../sim/machine/host.ts';
import { stateOf } from '../../sim/mesh/mesh.ts';
import { pass } from './host.ts';

const STAND_INS = {
  'POST /deploy': (request: Request) => {
    const { services, exact, succeeds } = readBody(deployBody, request.body);
    return command(request, { command: 'deploy', stack: null, services, exact, succeeds });
  },
  'POST /volumes/:volume/locate': async () => ({ data: 'found' }),
  'POST /volumes/:volume/use': async () => ({ data: null }),
  'GET /images/:image': async () => ({ data: { isHere: true } }),
};

/** `faults`: errors other than refusals. A restore reports them like refusals, and goes on. */
export function routesOf(host: Host): { request: Request; routes: OwnRoutes; faults: unknown[] } {
  const { loop } = host.agent!;
  const atOnce: Loop['command'] = (wanted, done) => {
    let isDone = false;
    loop.command(wanted, (result) => {
      isDone = true;
      done(result);
    });
    while (!isDone) pass(host, 50);
  };
  const member = { loop: { ...loop, command: atOnce }, identity: stateOf(host).identity };
  const request = {
    host: { name: host.name, member, keyFiles: () => null },
    caller: { name: null, right: 'admin' },
  } as unknown as Request;
  const { call } = ownRoutes({ ...HANDLERS, ...STAND_INS } as unknown as Handlers, request);
  const faults: unknown[] = [];
  const noted = (error: unknown): never => {
    if (!(error instanceof ApiError)) faults.push(error);
    throw error;
  };
  return { request, routes: { call: (route, input) => call(route, input).catch(noted) }, faults };
}

/** Restores a backup over whatever the host holds. Throws ApiError if the whole backup is refused. */
export async function restore(host: Host, document: object): Promise<Restored[]> {
  const { request, routes, faults } = routesOf(host);
  const { run } = beginRestore({ ...request, body: { ...document, overwrite: true, force: true } }, routes);
  const { data } = await run(() => undefined, new AbortController().signal, undefined as never);
  if (faults.length > 0) throw faults[0];
  return data;
}
