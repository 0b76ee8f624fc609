/** The console reports the outcome that the commands report in `one-outcome.test.ts` (rule C59). */

import { expect, it, onTestFinished, vi } from 'vitest';
import { routesInLabel } from '../../protocol/model/services/routes.ts';
import { commandOk } from '../../sim/mesh/mesh.ts';
import { lookAt } from '../unit/mesh/deploy-and-wait.ts';
import { probedMesh } from '../unit/mesh/probed.ts';
import { release, service } from '../unit/mesh/releases.ts';
import { hostOf } from '../unit/mesh/scenario.ts';

const call = vi.hoisted(() => vi.fn());
vi.mock('../../cli/console/page/connection/index.ts', () => ({ call }));
vi.mock('../../cli/console/page/parts/index.ts', () => ({ count: String, messageOf: String }));
// The page has the types of a browser, so it must stay out of this type check.
const PAGE = '../../cli/console/page/actions/outcomes.ts';
const STORE = '../../cli/console/page/actions/outcome-store.ts';
const page = { ...(await import(PAGE)), ...(await import(STORE)) };

it.each([
  ['was closed before', 80, 'done'],
  ['it has closed', 81, 'failed'],
])("an update beside a domain's port that %s", async (_, port, end) => {
  const { mesh, state, held, run } = probedMesh(1, () => ({ status: 200 }));
  const host = hostOf(mesh, 1);
  const deploy = (tag: string) => release(mesh, host, [service(`app:listen-1-${tag}`, 2)])[0]!;
  const { id } = deploy('80_1');
  const routes = routesInLabel('http://a.test:80, http://stale.test:81');
  commandOk(mesh, host, { command: 'expose', service: 'app', routes });
  await run(200);
  call.mockImplementation(async (route: string) => {
    if (route.endsWith('failed-output')) return { data: null };
    const { services, tasks } = lookAt(state());
    return { data: route === 'GET /tasks' ? tasks : { ...services[0], spec: held('app')!.spec } };
  });
  vi.useFakeTimers({ now: state().wall, toFake: ['setTimeout', 'Date', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  await page.runRelease(id, 'Update', async () => ({ data: deploy(`${port}_2`), freshness: { silent: [] } }));
  const shown = () => page.outcomes.value.get(id);
  while (shown().state === 'waiting') {
    await run(1);
    await vi.advanceTimersByTimeAsync(1_000);
  }
  expect(shown().state, JSON.stringify(shown())).toBe(end);
  const { services } = lookAt(state());
  expect(page.isStillTrue(shown(), services)).toBe(true);
  commandOk(mesh, host, { command: 'stop', names: ['app'] });
  expect(page.isStillTrue(shown(), lookAt(state()).services)).toBe(false);
  if (end === 'done') expect(shown().notes.join()).toContain('81');
});

it('a reload while a restart is held back restarts each task once', async () => {
  const kept = new Map<string, string>();
  vi.stubGlobal('sessionStorage', { getItem: kept.get.bind(kept), setItem: kept.set.bind(kept) });
  for (const name of ['addEventListener', 'removeEventListener']) vi.stubGlobal(name, () => {});
  vi.useFakeTimers({ toFake: ['setTimeout', 'Date', 'performance'] });
  onTestFinished(() => void vi.useRealTimers().unstubAllGlobals());
  const tasks = [1, 2, 3].map((slot) => ({ name: `app.${slot}`, serviceId: 'id', containerId: 'old' }));
  const restarted: string[] = [];
  let heldBack = 'app.2';
  call.mockImplementation(async (route: string, { params, query }) => {
    if (route === 'GET /tasks')
      return { data: [{ state: 'running', containerId: restarted.includes(query.service) ? 'new' : 'old' }] };
    if (!route.endsWith('/restart')) throw new Error('no answer');
    if (params.task === heldBack) throw Object.assign(new Error('wait'), { kind: 'held-back' });
    return restarted.push(params.task);
  });
  await page.restartTasks('Restart app', tasks);
  await vi.advanceTimersByTimeAsync(5_000);
  expect(restarted).toEqual(['app.1']);
  vi.clearAllTimers().resetModules();
  heldBack = '';
  await import(PAGE);
  await vi.advanceTimersByTimeAsync(5_000);
  expect(restarted).toEqual(['app.1', 'app.2', 'app.3']);
});
