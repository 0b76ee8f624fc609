// The example with keepalived on real hosts: the floating address outlives its host.
import { expect, it, onTestFinished } from 'vitest';
import { copyExample } from '../../hosts/apps/examples.ts';
import { ok, until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { CADDY_IMAGE, importProgram, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { deploy, HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { setUp } from '../../hosts/setup.ts';

const installed = ready.ok ? await setUp(console.warn, ['keepalived']) : ready;
const SHOP =
  'services:\n  web: { image: shoal/web:test, deploy: { mode: global, labels: { shoal.host: "http://a.test" } } }\n';

it.skipIf(!installed.ok)('the floating address moves when its host dies', async () => {
  const bed = await mesh('e2e-keepalived', 2);
  onTestFinished(() => bed.down());
  await prepareCaddyImage(bed);
  await importProgram(bed, 'keepalived:local', {
    '/usr/sbin/keepalived': '/usr/sbin/keepalived',
    '/bin/busybox': '/bin/busybox',
  });
  await tell(bed.host(1), 'domains', 'set', '--image', CADDY_IMAGE);
  await deploy(bed, 1, 'shop', SHOP);
  const floating = bed.host(1).address.replace(/\d+$/, '200');
  const example = copyExample(bed, 'keepalived');
  example.edit('compose.yml', '192.168.1.250', floating);
  await example.deploy('--no-build');
  const untilServed = () =>
    until('the address answers', HEAL_MS, async () => {
      const answer = await visit(floating, 'http://a.test/', { signal: AbortSignal.timeout(2_000) }).catch(
        () => null,
      );
      return answer?.text === 'shoal web\n';
    });
  await untilServed();
  const shown = await Promise.all([1, 2].map(async (index) => ok(await bed.exec(index, ['ip', 'address']))));
  const holder = shown.findIndex((text) => text.includes(floating)) + 1;
  expect(holder).toBeGreaterThan(0);
  await bed.kill(holder);
  await untilServed();
});
