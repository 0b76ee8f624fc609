// A detached deploy changes a port, a network and three services, one of which answers 500, and the host that
// took it loses power. The other hosts undo it as a whole (rule C24).
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { StackDeployInfo } from '../../../protocol/base/contract/stacks.ts';
import type { Bed, Host } from '../../hosts/bed.ts';
import { weighContainers } from '../../hosts/cgroups.ts';
import { running } from '../../hosts/containers.ts';
import { WEB_IMAGE } from '../../hosts/images.ts';
import { tell } from '../../hosts/mesh.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { startVisitors, visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { messageOf } from '../../hosts/run.ts';
import { deploy, HEAL_MS, live, mesh, untilAllAlive } from '../../hosts/scenario.ts';

const WAIT = { timeout: HEAL_MS, interval: 500 };
const SERVICES = ['web', 'api', 'worker'];

const OLD = { name: 'old', status: '200 OK', port: 8080, network: 'before' };
const NEW = { name: 'new', status: '500 Failed', port: 8081, network: 'after' };
type Release = typeof OLD;

/** The front page of `web` names its release, and that of the `api` which it reaches. */
const fileOf = ({ name, status, port, network }: Release): string => `
x-release: &release
  image: ${WEB_IMAGE}
  environment: {RELEASE: ${name}}
  labels: {release: ${name}}
  networks: [${network}]
services:
  web:
    <<: *release
    command: [sh, -c, 'rm /www/index.html; exec /serve']
    configs: [{source: page, target: /www/cgi-bin/index.cgi, mode: 0555}]
    ports: ["${port}:80"]
    deploy: {replicas: 2, labels: {shoal.host: "http://shop.test:80"}}
  api:
    <<: *release
    command: [sh, -c, 'echo api $$RELEASE >/www/index.html; exec /serve']
    expose: [80]
    deploy: {replicas: 2}
  worker:
    <<: *release
    command: [/wait]
networks: {${network}: {}}
configs:
  page:
    content: |
      #!/bin/sh
      printf 'Status: ${status}\\r\\nContent-Type: text/plain\\r\\n\\r\\nweb %s, ' "$$RELEASE"
      timeout 20 wget -qO- http://api/ 2>&1
`;

const OLD_PAGE = 'web old, api old\n';
const OLD_URLS = ['http://shop.test/', `http://shop.test:${OLD.port}/`];

let bed: Bed;

const pageAt = ({ address }: Host, url: string): Promise<string> =>
  visit(address, url, { signal: AbortSignal.timeout(30_000) }).then(
    ({ status, text }) => (status === 200 ? text : `status ${status}`),
    messageOf,
  );

async function pagesAt(urls: string[]): Promise<Set<string>> {
  return new Set(await Promise.all(live(bed).flatMap((host) => urls.map((url) => pageAt(host, url)))));
}

async function releasesOf(service: string): Promise<(string | undefined)[]> {
  return (await running(bed, `shop_${service}`)).map(({ labels }) => labels['release']);
}

async function historyAt(host: Host, name: string): Promise<Pick<StackDeployInfo, 'verdict'>[]> {
  return JSON.parse(await tell(host, 'history', name, '--json')).data;
}

async function expectOnlyOldRelease(): Promise<void> {
  await expect
    .poll(() => Promise.all(SERVICES.map(releasesOf)), WAIT)
    .toEqual([['old', 'old'], ['old', 'old'], ['old']]);
  await expect.poll(() => pagesAt(OLD_URLS), WAIT).toEqual(new Set([OLD_PAGE]));
  await expect
    .poll(async () => [...(await pagesAt([`http://shop.test:${NEW.port}/`]))], WAIT)
    .toEqual(live(bed).map(() => expect.stringContaining('ECONNREFUSED')));
}

async function expectVerdicts(): Promise<void> {
  for (const host of live(bed))
    expect(await historyAt(host, 'shop')).toMatchObject([
      { verdict: 'undone', message: 'Move the shop', why: expect.stringContaining('shop_web') },
      { verdict: 'worked' },
    ]);
}

describe.skipIf(!ready.ok)('a failing deploy whose host loses power', () => {
  beforeAll(async () => {
    // The agents watch new tasks for as long as those of users do.
    vi.stubEnv('SHOAL_MONITOR', '');
    bed = await mesh('long-undone', 3);
    weighContainers(bed.name, 16);
    await prepareCaddyImage(bed);
    await tell(bed.host(1), 'domains', 'set', '--image', CADDY_IMAGE);
    await deploy(bed, 1, 'shop', fileOf(OLD));
  });
  afterAll(() => bed?.down());

  it('is undone by the other hosts, and no request fails afterwards', async () => {
    await expectOnlyOldRelease();
    const addresses = [2, 3].map((index) => bed.host(index).address);
    // The new `api` works, and answers until a rolling update has replaced it.
    const steady = { pauseMs: 200, keepAlive: false, page: 'web old, api ' };
    const visitors = OLD_URLS.map((url) => startVisitors(addresses, url, steady));
    const stop = () => Promise.all(visitors.map((one) => one.stop()));
    onTestFinished(async () => void (await stop()));

    await deploy(bed, 1, 'shop', fileOf(NEW), '-d', '--message', 'Move the shop');
    await bed.kill(1);
    const verdictAt = async (host: Host) => (await historyAt(host, 'shop'))[0]?.verdict;
    await expect.poll(() => Promise.all(live(bed).map(verdictAt)), WAIT).not.toContain('open');
    const undoneAt = new Date().toISOString();
    await expectVerdicts();
    await expectOnlyOldRelease();

    // The host returns with a store in which the deploy is still open.
    await bed.raise(1);
    await untilAllAlive(bed);
    await expectOnlyOldRelease();
    const asked = visitors.map(({ seen }) => seen.asked);
    await expect.poll(() => visitors.every(({ seen }, at) => seen.asked > asked[at]! + 60), WAIT).toBe(true);
    const failures = (await stop()).flatMap(({ failed }) => failed);
    console.log(`measured: ${failures.length} requests failed in all`);
    expect(failures.filter((line) => / at (\S+),/.exec(line)![1]! > undoneAt)).toEqual([]);
    await expectVerdicts();
  });

  it('serves the old release after a reboot of all hosts', async () => {
    await Promise.all(live(bed).map(({ index }) => bed.kill(index)));
    await Promise.all(bed.hosts().map(({ index }) => bed.raise(index)));
    await untilAllAlive(bed);
    await expectOnlyOldRelease();
    await expectVerdicts();
  });
});
