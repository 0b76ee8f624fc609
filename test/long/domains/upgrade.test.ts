// The proxy of a host of release 0.8 through an upgrade (rule E9). The tested Caddy stands for both images.
import { expect, it, onTestFinished } from 'vitest';
import { DEFAULT_PROXY_IMAGE } from '../../../protocol/base/formats/domains.ts';
import { ok, prepareImages, raiseBed, until } from '../../hosts/bed.ts';
import { initMesh, tell } from '../../hosts/mesh.ts';
import { prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready, untilDomain } from '../../hosts/public/world.ts';
import { api, deploy, HEAL_MS } from '../../hosts/scenario.ts';
import { prepareRelease, shoalOf, startReleasedAgent } from '../upgrade/released.ts';

const released = ready.ok ? await prepareRelease() : ready;
/** the default of release 0.4, which a mesh of that time still has */
const FORMER_IMAGE = 'caddy:2.11.3';

it.skipIf(!released.ok)(
  'a proxy keeps its container and its image until its host has the new default',
  async () => {
    const bed = await raiseBed({ name: `caddy-${process.pid}`, hosts: 1 });
    onTestFinished(() => bed.down());
    const host = bed.host(1);
    await prepareImages(bed);
    await prepareCaddyImage(bed, FORMER_IMAGE);
    const proxy = async () =>
      ok(await bed.docker(1, 'ps', '--filter', 'label=shoal.proxy', '--format', '{{.ID}} {{.Image}}')).split(
        ' ',
      );
    const untilAnswer = (path: string) =>
      until(
        path,
        HEAL_MS,
        async () => (await visit(host.address, `http://a.test${path}`).catch(() => null))?.status === 200,
      );
    const oldProxyRisk = async () =>
      (await api(host).call('GET /status', {})).data.risks.find(({ kind }) => kind === 'old-proxy');
    await startReleasedAgent(bed, 1);
    await initMesh(host);
    ok(await bed.exec(1, [shoalOf(), 'domain', 'set', '--image', FORMER_IMAGE]));
    await deploy(bed, 1, 'shop', 'services: {web: {image: "shoal/web:test"}}', '--detach');
    ok(await bed.exec(1, [shoalOf(), 'expose', '--detach', 'shop_web', 'http://a.test']));
    await untilAnswer('/');
    const [id = ''] = await proxy();

    await bed.stopAgent(1);
    await bed.startAgent(1);
    await untilAnswer('/.well-known/shoal-health');
    await tell(host, 'domains', 'set', '--trusted-proxies', 'private');
    await tell(host, 'expose', '--detach', 'shop_web', 'b.test', '--http');
    await untilDomain(host, 'b.test', ({ state }) => state === 'ready');
    expect((await oldProxyRisk())?.text).toContain(DEFAULT_PROXY_IMAGE);
    expect(await proxy()).toEqual([id, FORMER_IMAGE]);

    await bed.stopAgent(1);
    ok(await bed.docker(1, 'kill', id));
    await bed.startAgent(1);
    await untilAnswer('/');
    expect((await proxy())[1]).toBe(FORMER_IMAGE);

    ok(await bed.docker(1, 'tag', FORMER_IMAGE, DEFAULT_PROXY_IMAGE));
    await until('the tested Caddy runs', 2 * HEAL_MS, async () => (await proxy())[1] === DEFAULT_PROXY_IMAGE);
    await untilAnswer('/');
    await expect.poll(oldProxyRisk, { timeout: HEAL_MS }).toBeUndefined();
  },
);
