// wrk drives examples/autoscale from one replica to at least three and back, and no request fails (rules U20
// to U24).
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { copyExample } from '../../hosts/apps/examples.ts';
import type { Bed, Host } from '../../hosts/bed.ts';
import { cli, tell } from '../../hosts/mesh.ts';
import { api, deploy, live, mesh } from '../../hosts/scenario.ts';
import { available, setUp } from '../../hosts/setup.ts';

const ready = available().ok ? await setUp(console.warn, ['wrk']) : available();
if (!ready.ok) console.warn(`left out: autoscaling on real hosts, because ${ready.why}`);

const NAME = 'autoscale_web';
const MAX_ROUNDS = 40;

let bed: Bed;
let timer: NodeJS.Timeout;
let requests = 0;

/** Test hosts share the processors of one machine. This makes each look idle, whatever else runs there. */
async function showIdle(hosts: readonly Host[]): Promise<void> {
  const stat = readFileSync('/proc/stat', 'utf8');
  let idle = 10 ** 12;
  const write = (flag: string): void => {
    idle += 100;
    const text = stat.replace(/^cpu .*/, `cpu  0 0 0 ${idle} 0 0 0 0 0 0`);
    for (const { dir } of hosts) writeFileSync(join(dir, 'stat'), text, { flag });
  };
  write('w');
  timer = setInterval(() => write('r+'), 1_000);
  for (const { index, dir } of hosts)
    expect(await bed.exec(index, ['mount', '--bind', join(dir, 'stat'), '/proc/stat'])).toMatchObject({
      code: 0,
    });
}

async function containers(service = NAME): Promise<number> {
  const lists = await Promise.all(
    live(bed).map(({ index }) => bed.docker(index, 'ps', '--format', '{{.Names}}')),
  );
  return lists.flatMap(({ stdout }) => stdout.split('\n')).filter((name) => name.startsWith(service)).length;
}

/** Sends requests through h1 until the engines run the wanted number of containers. */
async function visitUntil(flags: string[], isReached: (count: number) => boolean): Promise<void> {
  for (let round = 0; !isReached(await containers()); round++) {
    expect(round, await tell(bed.host(1), 'ps', NAME)).toBeLessThan(MAX_ROUNDS);
    const url = `http://${bed.host(1).address}:8080/`;
    const { stdout, stderr } = await bed.exec(2, ['wrk', '-t1', '-d15', '--timeout', '14', ...flags, url]);
    expect(stdout + stderr).not.toMatch(/Socket errors|Non-2xx/);
    const answered = Number(/(\d+) requests in/.exec(stdout)?.[1]);
    expect(answered, stdout + stderr).toBeGreaterThan(0);
    requests += answered;
  }
}

describe.skipIf(!ready.ok)('examples/autoscale on two hosts', () => {
  beforeAll(async () => {
    vi.stubEnv('SHOAL_AUTOSCALE_WAIT', '30');
    bed = await mesh('long-autoscale', 2, { apps: ['python'] });
    await showIdle(live(bed));
    await copyExample(bed, 'autoscale').deploy();
  }, 900_000);

  afterAll(async () => {
    clearInterval(timer);
    await bed?.down();
  });

  it('grows under load, shows why, and shrinks again', async () => {
    expect(await containers()).toBe(1);
    await visitUntil(['-c8'], (count) => count >= 3);
    const reason = /grew from 2 to [34] at .* UTC: replicas used 0\.\d+ cores each/;
    for (const command of [['service', 'ls'], ['ps'], ['why', NAME]])
      expect(await tell(bed.host(2), ...command)).toMatch(reason);
    expect(await tell(bed.host(2), 'service', 'ls')).toContain('(auto 1-4)');
    expect(await tell(bed.host(2), 'events')).toContain(`service ${NAME} grew from 1 to 2`);

    const script = join(bed.host(2).dir, 'slow.lua');
    writeFileSync(script, 'function delay() return 250 end\n');
    await visitUntil(['-c1', '--script', script], (count) => count === 1);
    const { data } = await api(bed.host(1)).call('GET /history', { query: { service: NAME } });
    expect(Math.max(...(data.services[0]?.usage.replicas ?? []).map(Number))).toBeGreaterThan(2);
    console.warn(`${requests} requests were answered`);
  }, 1_500_000);
});

/** Answers one request at a time, so its health check waits behind the visitors. */
const SERVER = `
import http.server, time
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == '/page':
            end = time.process_time() + 0.01
            while time.process_time() < end: pass
            time.sleep(0.2)
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer.request_queue_size = 512
http.server.HTTPServer(('', 80), Page).serve_forever()`;
const CHECK = "import urllib.request; urllib.request.urlopen('http://127.0.0.1/health')";
/** Seven minutes. Each round of wrk takes the same time, however busy the machine is. */
const RUSH_ROUNDS = 28;

describe.skipIf(!ready.ok)('a rush right after a release, with the usual waits', () => {
  beforeAll(async () => {
    vi.unstubAllEnvs();
    bed = await mesh('long-autoscale-rush', 2, { apps: ['python'] });
    await showIdle(live(bed));
  }, 900_000);

  afterAll(async () => {
    clearInterval(timer);
    await bed?.down();
  });

  it('makes the service grow, although its replicas miss their checks', async () => {
    const web = {
      image: 'python:3.15-slim',
      command: ['python3', '-c', SERVER],
      init: true,
      ports: ['8091:80'],
      healthcheck: { test: ['CMD', 'python3', '-c', CHECK], interval: '5s', timeout: '4s', retries: 4 },
      deploy: { replicas: 2 },
      // The target is tiny, so that the test needs little CPU.
      'x-shoal': { autoscale: { max: 4, cpus: 0.01 } },
    };
    await deploy(bed, 1, 'rush', JSON.stringify({ services: { web } }));
    const url = `http://${bed.host(1).address}:8091/page`;
    let statuses = '';
    const rush = async (): Promise<void> => {
      const [, status] = await Promise.all([
        bed.exec(2, ['wrk', '-t1', '-c80', '-d15', '--timeout', '14', url]),
        cli(bed.host(1), 'status'),
      ]);
      statuses += status.out;
    };
    // The number of containers would not do, since it also rises while an unhealthy one is replaced.
    const events = () => tell(bed.host(1), 'events');
    for (let round = 0; !(await events()).includes('service rush_web grew from 2'); round++) {
      expect(round, await events()).toBeLessThan(RUSH_ROUNDS);
      await rush();
    }
    // These replicas are far from any limit, so the load is named only from the time at which they grow.
    for (let round = 0; round < 8 && !statuses.includes('too busy'); round++) await rush();
    await expect.poll(() => containers('rush_web'), { interval: 1_000 }).toBeGreaterThan(2);
    expect(statuses).toContain('the replicas of rush_web are too busy');
  }, 900_000);
});
