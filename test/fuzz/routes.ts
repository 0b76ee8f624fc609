/**
 * The agent's routes that a restore uses, on a simulated host. Routes that would ask Docker, a registry or
 * another host have stand-ins.
 */

import { ApiError } from '../../agent/base/api-error.ts';
import type { LocalApi } from '../../agent/between/operations/own-routes.ts';
import { beginStateRestore } from '../../agent/data/mesh-backup/restore.ts';
import { validateBody } from '../../agent/features/inputs/body.ts';
import { deployBodyShape } from '../../agent/features/inputs/deploy-body.ts';
import type { Loop } from '../../agent/loop/loop.ts';
import { API_HANDLERS } from '../../agent/serve/api/endpoints/index.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  localApiFor,
  runAuthorizedCommand,
} from '../../agent/serve/requests/handler.ts';
import type { StateRestoreItem } from '../../protocol/base/contract/restore.ts';
import type { Host } from '../../sim/machine/host.ts';
import { stateOf } from '../../sim/mesh/mesh.ts';
import { pass } from './host.ts';

const STAND_INS = {
  'POST /deploy': (request: ApiRequest) => {
    const { services, exact, succeeds } = validateBody(deployBodyShape, request.body);
    return runAuthorizedCommand(request, { command: 'deploy', stack: null, services, exact, succeeds });
  },
  'POST /volumes/:volume/locate': async () => ({ data: 'found' }),
  'POST /volumes/:volume/use': async () => ({ data: null }),
  'GET /images/:image': async () => ({ data: { isHere: true } }),
};

/** `faults`: errors other than refusals. A restore reports them like refusals, and goes on. */
export function routesOf(host: Host): { request: ApiRequest; routes: LocalApi; faults: unknown[] } {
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
  } as unknown as ApiRequest;
  const { call } = localApiFor({ ...API_HANDLERS, ...STAND_INS } as unknown as ApiHandlers, request);
  const faults: unknown[] = [];
  const noted = (error: unknown): never => {
    if (!(error instanceof ApiError)) faults.push(error);
    throw error;
  };
  return { request, routes: { call: (route, input) => call(route, input).catch(noted) }, faults };
}

/** Restores a backup over whatever the host holds. Throws ApiError if the whole backup is refused. */
export async function restore(host: Host, document: object): Promise<StateRestoreItem[]> {
  const { request, routes, faults } = routesOf(host);
  const { run } = beginStateRestore(
    { ...request, body: { ...document, overwrite: true, force: true } },
    routes,
  );
  const { data } = await run(() => undefined, new AbortController().signal, undefined as never);
  if (faults.length > 0) throw faults[0];
  return data;
}
