/**
 * Wraps an engine to drain connections: a task gets its stop signal once no proxy is connected to it, or when
 * its grace period is over (rule E5).
 */
import { readFile } from 'node:fs/promises';
import { endpointsToDrain } from '../../../protocol/network/domains/drain.ts';
import { until } from '../../base/waiting.ts';
import type { DockerApi } from '../../drivers/engine/docker/connection.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { ENGINE_TIMING } from '../../drivers/engine/timing.ts';
import type { Loop } from '../../loop/loop.ts';

const LOOK_MS = 200;
const ESTABLISHED = '01';

/** `core.read` is null until the loop runs. */
export function withConnectionDrain(
  engine: Engine,
  docker: DockerApi | null,
  core: { read: Loop['read'] | null },
): Engine {
  if (!docker) return engine;
  return {
    ...engine,
    perform(op) {
      const drain = op.op === 'stop' && core.read?.((state) => endpointsToDrain(state, op.name));
      if (!drain) return engine.perform(op);
      void untilIdle(docker, drain, op.graceMs)
        // If the engine does not answer, the open connections are unknown, so stop the task now.
        .catch(() => undefined)
        .then(() => engine.perform(op));
    },
  };
}

async function untilIdle(
  docker: DockerApi,
  { id, endpoints }: { id: string; endpoints: string[] },
  ms: number,
) {
  const end = performance.now() + ms;
  const { State } = await docker.call<{ State: { Pid: number } }>(
    'inspect a container',
    ENGINE_TIMING.callMs,
    (docker) => docker.getContainer(id).inspect(),
  );
  const tableOf = (name: string) => readFile(`/proc/${State.Pid}/net/${name}`, 'utf8').catch(() => '');
  const isIdle = async (): Promise<boolean> => {
    const lines = (await Promise.all(['tcp', 'tcp6'].map(tableOf))).join('').split('\n');
    return !lines.some((line) => isFromProxy(line, endpoints));
  };
  await until(isIdle, { everyMs: LOOK_MS, forMs: end - performance.now(), ref: false });
}

/**
 * True for an established connection from a proxy. A proxy's source address is the first address of its
 * host's block.
 */
function isFromProxy(line: string, endpoints: readonly string[]): boolean {
  const [, local = '', remote = '', state] = line.trim().split(/\s+/);
  return state === ESTABLISHED && endpoints.includes(endpointOf(local)) && endpointOf(remote).includes('.1:');
}

/**
 * Turns the kernel's `0200D00A:0050` into `10.208.0.2:80`. Sockets of IPv6 have the address in their last
 * four bytes.
 */
function endpointOf(written: string): string {
  const [address = '', port = ''] = written.split(':');
  return `${Buffer.from(address.slice(-8), 'hex').reverse().join('.')}:${Number.parseInt(port, 16)}`;
}
