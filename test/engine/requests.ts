/** Lets a stand-in for the engine see the request that a call of dockerode would send. */
import {
  createDockerode,
  type EngineCall,
  type EngineRequest,
} from '../../agent/drivers/engine/docker/client.ts';
import type { DockerApi } from '../../agent/drivers/engine/docker/connection.ts';

/** Returns a connection's `call` whose requests go to `answer`. */
export const answering =
  (answer: (request: EngineRequest) => unknown): DockerApi['call'] =>
  async <T>(_what: string, _ms: number, call: EngineCall) => {
    if (typeof call !== 'function') return (await answer(call)) as T;
    const docker = createDockerode(async ({ method, path, options }) => {
      const { _body, _query, ...given } = Object(options);
      const hasQuery = path.endsWith('?');
      return answer({
        method: method as EngineRequest['method'],
        path: path.replace(/\?$/, ''),
        ...(hasQuery && { query: _query ?? given }),
        ...((_body || !hasQuery) && { body: _body ?? given }),
      });
    });
    return (await call(docker)) as T;
  };
