// Applications that run and do not answer: each command that could say "ok" says what is wrong (rules C32, C47).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Bed } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { cli, HEAL_MS, mesh, tasksAt } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();
const WAIT = { timeout: HEAL_MS, interval: 500 };

const busybox = (script: string, more: object = {}) => ({
  image: 'shoal/busybox:test',
  init: true,
  command: ['sh', '-c', script],
  ...more,
});

describe.skipIf(!ready.ok)('no success that is none', () => {
  let bed: Bed;
  const shoal = (...args: string[]) => tell(bed.host(1), ...args);

  async function deploy(stack: string, services: object, more: object = {}): Promise<string> {
    const line = `echo "$0" | shoal deploy -f - ${stack} 2>&1`;
    const { code, stdout } = await bed.exec(1, ['sh', '-c', line, JSON.stringify({ services, ...more })]);
    expect(code, stdout).toBe(0);
    return stdout;
  }

  beforeAll(async () => {
    bed = await mesh('long-green', 2);
  });
  afterAll(() => bed?.down());

  it('doctor tells of a port that answers 500', async () => {
    const answer = String.raw`printf 'HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n'; sleep 1`;
    await deploy('a', { api: busybox(`nc -ll -p 80 -e sh -c "${answer}"`, { ports: ['8081:80'] }) });
    await expect
      .poll(async () => (await cli(bed.host(1), 'doctor')).out, WAIT)
      .toContain('port 8081 answers GET / with status 500');
  });

  it('a deploy tells of a port that a program of a host has, and of an external network that nothing else has', async () => {
    const other = 'timeout 60 busybox nc -ll -p 8082 -e true </dev/null >/dev/null 2>&1 &';
    await bed.exec(2, ['sh', '-c', other]);
    const web = busybox('httpd -f', { ports: ['8082:80'], networks: ['bakend'] });
    const said = await deploy('b', { web }, { networks: { bakend: { external: true } } });
    expect(said).toMatch(/note: .*bakend.*note: b_web: on h2, port 8082/s);
    await shoal('rm', '--stack', 'b');
  });

  it('an old task serves until the new one listens, and one that never does is a trouble of its stack', async () => {
    const web = (version: string, address: string) =>
      busybox(`echo ${version} >/tmp/index.html; sleep 8; httpd -f -p ${address} -h /tmp`, {
        ports: ['8083:80'],
      });
    const page = () =>
      visit(bed.host(2).address, 'http://web.test:8083/').then(({ text }) => text.trim(), String);
    await deploy('c', { web: web('one', '80') });
    await expect.poll(page, WAIT).toBe('one');
    const pages: Promise<string>[] = [];
    const timer = setInterval(() => pages.push(page()), 200);
    await deploy('c', { web: web('two', '80') }).finally(() => clearInterval(timer));
    expect([...new Set([...(await Promise.all(pages)), await page()])]).toEqual(['one', 'two']);
    const fault = 'nothing listens at port 80 of c_web.1';
    expect(await deploy('c', { web: web('three', '127.0.0.1:80') })).toContain(`note: ${fault}`);
    expect(await cli(bed.host(2), 'status', 'c')).toMatchObject({
      code: 1,
      out: expect.stringContaining(fault),
    });
    expect(await cli(bed.host(2), 'status', 'a')).toMatchObject({ code: 0 });
  });

  it('a replica leaves a host that a changed label rules out', async () => {
    await shoal('host', 'label', 'h1', 'tier=web');
    const placement = { constraints: ['node.labels.tier == web'] };
    await deploy('d', { app: busybox('sleep 1d', { deploy: { placement } }) });
    await shoal('host', 'label', 'h2', 'tier=web');
    expect((await cli(bed.host(1), 'host', 'label', 'h1', 'tier=db')).err).toContain('will move from h1');
    const places = async () =>
      (await tasksAt(bed.host(1))).flatMap(({ service, host }) => (service === 'd_app' ? host : []));
    await expect.poll(places, WAIT).toEqual(['h2']);
  });
});
