/** Counts the calls to a real dockerd, so that no safeguard adds one to every start unnoticed. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { openEngine } from '../../agent/drivers/engine/engine.ts';
import { withHealthChecks } from '../../agent/features/checks/with-checks.ts';
import { HOST, MESH, plan } from './beds.ts';
import { raiseDockerd, TEST_IMAGE, whyNoDockerd } from './dockerd.ts';
import { faultyProxy } from './proxy.ts';
import { changed, isInventory, isPulled, record, started } from './record.ts';

const NEVER_MS = 3_600_000;

test.skipIf(whyNoDockerd())('a start takes four calls, and no container is created twice', async () => {
  const daemon = await raiseDockerd();
  onTestFinished(daemon.close);
  const proxy = await faultyProxy(daemon.socket, `${daemon.socket}.proxy`);
  onTestFinished(proxy.close);
  const timing = { pingEveryMs: NEVER_MS, auditMs: NEVER_MS, logProbeMs: NEVER_MS };
  const plain = openEngine(proxy.url, { mesh: () => MESH, host: HOST }, { timing });
  const engine = withHealthChecks(plain, { read: null });
  onTestFinished(engine.close);
  const seen = record(engine);
  await seen.until('inventory', isInventory);
  // What the pull has found out must not age on a slow machine.
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  onTestFinished(() => clock.mockRestore());
  engine.perform({ op: 'pull', image: TEST_IMAGE });
  await seen.until('the image', isPulled);
  const calls: string[] = [];
  proxy.rule((method, path) => {
    calls.push(`${method} ${path.replace(/^\/v[\d.]+|\?.*/g, '').replace(/[\da-f]{64}/, 'ID')}`);
    return 'pass';
  });

  for (const name of ['web.1', 'web.2']) {
    const unnamed = { inherited: [], mayKeep: true };
    engine.perform({ op: 'start', container: plan(name, 'sleep 1000', { unnamed }) });
    await seen.until('the start', started(name));
    await seen.until('the search for its ports', changed(name, {}));
    expect(calls.splice(0)).toEqual([
      `GET /containers/${name}/json`,
      'POST /containers/create',
      'POST /containers/ID/start',
      `GET /containers/${name}/json`,
    ]);
    const { HostConfig } = await daemon.docker.getContainer(name).inspect();
    expect(HostConfig.LogConfig?.Config).toEqual({ 'max-file': '3', 'max-size': '10m' });
  }
  expect(await daemon.docker.listContainers({ all: true })).toHaveLength(2);

  // A task with data to take over notices at once that its tag has moved.
  const [repo, tag] = TEST_IMAGE.split(':');
  await daemon.docker.getContainer('web.1').commit({ repo, tag, changes: 'VOLUME /data' });
  const inherited = [{ path: '/data', volume: 'a'.repeat(64), isKept: true }];
  await daemon.docker.createVolume({ Name: inherited[0]!.volume });
  engine.perform({
    op: 'start',
    container: plan('db.1', 'sleep 1000', { unnamed: { inherited, mayKeep: true } }),
  });
  expect((await seen.until('the start', started('db.1'))).container.unnamed).toMatchObject(inherited);
});
