import { expect, it, onTestFinished } from 'vitest';
import { openEngine } from '../../../agent/drivers/engine/engine.ts';
import { HOST, MESH, plan, QUICK } from '../../engine/beds.ts';
import { isDown, isPullFailed, record, startFailed } from '../../engine/record.ts';

it('a missing engine is reported once with the reason, and operations are refused', async () => {
  const url = 'unix:///tmp/no-such-shoal.sock';
  const engine = openEngine(url, { mesh: () => MESH, host: HOST }, { timing: QUICK });
  onTestFinished(() => engine.close());
  const seen = record(engine);
  const down = await seen.until('down', isDown);
  expect(down.reason).toBe(`no container engine at ${url}: there is no such socket (is Docker running?)`);
  engine.perform({ op: 'start', container: plan('a.1', 'true') });
  const failure = await seen.until('failure', startFailed('a.1|1'));
  expect(failure.reason).toMatch(/^the container engine is down: no/);
  engine.perform({ op: 'pull', image: 'web:1' });
  await seen.until('failure', isPullFailed);
  expect(seen.events.filter(isDown)).toHaveLength(1);
});
