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
vi.mock('../../cli/console/page/parts/index.ts', () => ({}));
// The page has the types of a browser, so it must stay out of this type check.
const PAGE = '../../cli/console/page/actions/outcomes.ts';
const page = await import(PAGE);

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
  if (end === 'done') expect(shown().notes.join()).toContain('81');
});
