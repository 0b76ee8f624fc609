// A release changes a port, a domain and a network, and fails. The working release serves on until a fixed
// one works.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type Bed, type Host, ok } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { WEB_IMAGE } from '../../hosts/images.ts';
import { startVisitors, visit } from '../../hosts/public/visitor.ts';
import { ready, useWorld } from '../../hosts/public/world.ts';
import { messageOf } from '../../hosts/run.ts';
import { cli, HEAL_MS, live, untilAllAlive } from '../../hosts/scenario.ts';

interface Release {
  name: string;
  port: number;
  published: number;
  domain: string;
  network: string;
}

const WORKING: Release = { name: 'first', port: 80, published: 8080, domain: 'old.test', network: 'before' };
const FAILING: Release = { name: 'bad', port: 3000, published: 8081, domain: 'new.test', network: 'after' };
const FIXED: Release = { ...FAILING, name: 'fixed' };

/** The page names its release, and adds the answer of `db`. `witness` stays on the first network. */
const fileOf = ({ name, port, published, domain, network }: Release): string => `
services:
  db:
    image: ${WEB_IMAGE}
    networks: [${network}]
  witness:
    image: ${WEB_IMAGE}
    networks: [${WORKING.network}]
  web:
    image: ${WEB_IMAGE}
    command: [sh, -c, '[ $$RELEASE != bad ] || exit 1; exec /serve']
    environment: {RELEASE: ${name}, PORT: "${port}"}
    configs: [{source: page, target: /www/cgi-bin/page, mode: 0555}]
    networks: [${network}]
    ports: ["${published}:${port}"]
    deploy:
      replicas: 2
      labels: {shoal.host: "http://${domain}:${port}"}
networks: {${[...new Set([WORKING.network, network])].map((one) => `${one}: {}`).join(', ')}}
configs:
  page:
    content: |
      #!/bin/sh
      printf 'Content-Type: text/plain\\r\\n\\r\\n%s: ' "$$RELEASE"
      timeout 20 wget -qO- http://db/ 2>&1
`;

const pageOf = ({ name }: Release): string => `${name}: shoal web\n`;
const urlsOf = ({ published, domain }: Release): string[] => [
  `http://site.test:${published}/cgi-bin/page`,
  `http://${domain}/cgi-bin/page`,
];

function deployRelease(host: Host, release: Release) {
  const file = join(host.dir, 'release.yml');
  writeFileSync(file, fileOf(release));
  return cli(host, 'deploy', '-f', file, 'site');
}

const pageAt = (host: Host, url: string): Promise<string> =>
  visit(host.address, url, { signal: AbortSignal.timeout(30_000) }).then(
    ({ status, text }) => (status === 200 ? text : `status ${status}`),
    messageOf,
  );

const pagesAt = (hosts: Host[], release: Release): Promise<string[]> =>
  Promise.all(hosts.flatMap((host) => urlsOf(release).map((url) => pageAt(host, url))));

async function untilServes(bed: Bed, release: Release): Promise<void> {
  const pages = async (): Promise<string[]> => [...new Set(await pagesAt(live(bed), release))];
  await expect.poll(pages, { timeout: 3 * HEAL_MS, interval: 500 }).toEqual([pageOf(release)]);
}

async function witnessReachesDatabase(bed: Bed): Promise<boolean> {
  const [witness] = await running(bed, 'site_witness');
  const ask = 'timeout 3 wget -qO- http://db/ || true';
  return ok(await bed.docker(witness!.host, 'exec', witness!.id, 'sh', '-c', ask)).includes('shoal web');
}

describe.skipIf(!ready.ok)('a release that changes a port, a domain and a network', () => {
  const world = useWorld('whole', { site: fileOf(WORKING) }, [WORKING.domain, FAILING.domain]);

  it('takes nothing away while it fails, and all of them once it works', async () => {
    const { bed } = world;
    const hosts = live(bed);
    const addresses = hosts.map(({ address }) => address);
    await untilServes(bed, WORKING);

    const steady = { pauseMs: 100, keepAlive: false, page: pageOf(WORKING) };
    const visitors = urlsOf(WORKING).map((url) => startVisitors(addresses, url, steady));
    const failed = await deployRelease(bed.host(1), FAILING);
    const asked = visitors.map(({ seen }) => seen.asked);
    await expect.poll(() => visitors.every(({ seen }, at) => seen.asked > asked[at]! + 60)).toBe(true);
    const seen = await Promise.all(visitors.map((one) => one.stop()));
    expect(failed.code, failed.out + failed.err).toBe(1);
    expect(seen.flatMap((one) => one.failed)).toEqual([]);

    for (const { index } of hosts) await bed.kill(index);
    await Promise.all(hosts.map(({ index }) => bed.raise(index)));
    await world.dns.attach();
    await untilAllAlive(bed);
    await untilServes(bed, WORKING);
    await expect.poll(() => witnessReachesDatabase(bed).catch(messageOf)).toBe(true);

    const fixed = await deployRelease(bed.host(1), FIXED);
    expect(fixed.code, fixed.out + fixed.err).toBe(0);
    const [atPort, atDomain] = await pagesAt([bed.host(1)], WORKING);
    expect([atPort, atDomain]).toEqual([expect.stringContaining('ECONNREFUSED'), 'status 404']);
    expect(await witnessReachesDatabase(bed)).toBe(false);
    expect(await pagesAt([bed.host(1)], FIXED)).toEqual([pageOf(FIXED), pageOf(FIXED)]);
    await untilServes(bed, FIXED);
  });
});
