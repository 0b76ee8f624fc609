// A relay before a bed's registry, at 127.0.0.1 of each host. It makes the registry slow, refusing or silent,
// and counts pulls.
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { NODE } from './agent.ts';
import { type Bed, ok, until } from './bed.ts';
import type { Registry } from './registry.ts';
import { HEAL_MS } from './run.ts';

export interface Behaviour {
  /** added to each request */
  delayMs?: number;
  /** answer to each request but the ping, such as 429 or 403 */
  status?: number;
  /** speed of each layer's download; 0 stalls it, also in the middle */
  bytesPerSecond?: number;
  /** accepts requests and never answers them */
  isSilent?: boolean;
}

export interface Relay {
  /** `127.0.0.1:PORT`; an image that was pushed to the registry as NAME is `ADDRESS/NAME` here */
  address: string;
  /** starts the relay unless it runs already, and lets it pass everything on */
  start(): Promise<void>;
  /** holds for the next request on every host; `{}` passes everything on */
  behave(behaviour: Behaviour): void;
  /** GETs of manifests so far, which Docker Hub counts as pulls */
  pulls(): number;
}

const SERVER = join(import.meta.dirname, 'registry-relay-server.ts');

export function relayOf(bed: Bed, registry: Registry, port: number): Relay {
  const dir = join(dirname(bed.host(1).dir), `relay-${port}`);
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, 'requests'), '');
  const pidFile = `/run/relay-${port}.pid`;
  const serve = `${NODE} ${SERVER} ${port} ${registry.address.split(':')[1]} ${dir}`;
  const script = `kill -0 $(cat ${pidFile}) 2>/dev/null || { ${serve} >>/run/relay.log 2>&1 </dev/null & echo $! >${pidFile}; }`;
  const behave = (behaviour: Behaviour): void => {
    writeFileSync(join(dir, 'next'), JSON.stringify(behaviour));
    renameSync(join(dir, 'next'), join(dir, 'mode'));
  };
  const startAt = async (index: number): Promise<void> => {
    ok(await bed.exec(index, ['sh', '-c', script]));
    await until(`the relay at port ${port} listens`, HEAL_MS, async () => {
      const { code } = await bed.exec(index, ['busybox', 'nc', '-w', '2', '127.0.0.1', `${port}`]);
      return code === 0;
    });
  };
  return {
    address: `127.0.0.1:${port}`,
    async start() {
      behave({});
      await Promise.all(bed.hosts().map(({ index }) => startAt(index)));
    },
    behave,
    pulls: () => readFileSync(join(dir, 'requests'), 'utf8').match(/^GET .*\/manifests\//gm)?.length ?? 0,
  };
}
