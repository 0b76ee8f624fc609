// A real registry for a bed at 127.0.0.1 of each host, where Docker needs no certificate. All hosts share one
// store.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Bed, ok, until, WEB_IMAGE } from './bed.ts';
import { HEAL_MS } from './run.ts';
import { type Availability, available, setUp } from './setup.ts';

/** Checks like `available`, for tests that need a registry, and installs it if it is missing. */
export async function registryAvailable(): Promise<Availability> {
  const found = available();
  return found.ok ? setUp(console.warn, ['docker-registry']) : found;
}

/** The only user of a registry with a login, and the hash of the password. */
const LOGIN = 'someone:pass';
const HTPASSWD = 'someone:$2b$05$abcdefghijklmnopqrstuuZFBUbfXoM8LFiPx8LYlO/sXZB/Cwk3K\n';

export interface Registry {
  /** `127.0.0.1:PORT` */
  address: string;
  /** the folder of its images */
  store: string;
  /** starts the registry unless it runs already */
  start(): Promise<void>;
  /** refuses connections from now on, on every host */
  stop(): Promise<void>;
  /**
   * Lets a host push an image that serves `page`, under a name of this registry. The host's own tag is
   * removed.
   */
  push(host: number, name: string, page: string): Promise<void>;
}

export function registryOf(bed: Bed, port: number, { asksLogin = false } = {}): Registry {
  const dir = join(dirname(bed.host(1).dir), `registry-${port}`);
  mkdirSync(dir, { recursive: true });
  const address = `127.0.0.1:${port}`;
  const config = join(dir, 'registry.json');
  const htpasswd = { realm: 'bed', path: join(dir, 'htpasswd') };
  writeFileSync(htpasswd.path, HTPASSWD);
  const storage = { filesystem: { rootdirectory: join(dir, 'store') } };
  const auth = asksLogin ? { auth: { htpasswd } } : {};
  writeFileSync(config, JSON.stringify({ version: 0.1, storage, http: { addr: address }, ...auth }));
  const pidFile = `/run/registry-${port}.pid`;
  const everywhere = async (script: string): Promise<void> => {
    const hosts = bed.hosts().map(({ index }) => bed.exec(index, ['sh', '-c', script]));
    for (const result of await Promise.all(hosts)) ok(result);
  };
  const login = ['--config', dir];
  if (asksLogin) writeLogin(dir, address);

  return {
    address,
    store: storage.filesystem.rootdirectory,
    async start() {
      await everywhere(
        `kill -0 $(cat ${pidFile}) 2>/dev/null || { docker-registry serve ${config} >>/run/registry.log 2>&1 </dev/null & echo $! >${pidFile}; }`,
      );
      await until(`the registry at ${address} answers`, HEAL_MS, async () => {
        const asked = bed
          .hosts()
          .map(({ index }) => bed.exec(index, ['busybox', 'nc', '-w', '2', '127.0.0.1', `${port}`]));
        return (await Promise.all(asked)).every(({ code }) => code === 0);
      });
    },
    stop: () => everywhere(`kill $(cat ${pidFile}) && rm ${pidFile}`),
    async push(host, name, page) {
      const docker = async (...args: string[]): Promise<string> => ok(await bed.docker(host, ...args)).trim();
      const id = await docker('run', '--detach', WEB_IMAGE);
      await docker('exec', id, 'sh', '-c', `echo ${page} >/www/index.html`);
      await docker('commit', id, `${address}/${name}`);
      await docker('rm', '--force', id);
      await docker(...login, 'push', `${address}/${name}`);
    },
  };
}

/** Writes what `docker login` leaves in a folder, which DOCKER_CONFIG names. */
export function writeLogin(dir: string, address: string): void {
  mkdirSync(dir, { recursive: true });
  const auths = { [address]: { auth: Buffer.from(LOGIN).toString('base64') } };
  writeFileSync(join(dir, 'config.json'), JSON.stringify({ auths }));
}
