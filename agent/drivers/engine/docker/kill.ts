/**
 * A small program that kills a container whose input broke, see `input-guard.ts`. Arguments: the engine's
 * address as JSON, and the id.
 */
import { retry } from '../../../base/waiting.ts';
import { ENGINE_TIMING } from '../timing.ts';
import { connectDocker, isStatus } from './connection.ts';

const [target = '', id = ''] = process.argv.slice(2);
const connection = connectDocker(JSON.parse(target));
const kill = () =>
  connection.call('kill', ENGINE_TIMING.removeMs, (docker) => docker.getContainer(id).kill());
const mayStillRun = (error: unknown): boolean => !isStatus(error, 404) && !isStatus(error, 409);

// The bundle is CommonJS, which has no await at the top.
void retry(kill, { everyMs: ENGINE_TIMING.stopRetryFirstMs, forMs: ENGINE_TIMING.busyMs, when: mayStillRun })
  .catch(() => undefined)
  .finally(() => connection.close());
