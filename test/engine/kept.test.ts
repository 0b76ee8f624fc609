/**
 * Both engines start a stopped container again, and Docker tells a stop signal from other signals (rule C70).
 */
import { Readable } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import type { ContainerPlan } from '../../protocol/base/engine.ts';
import { KINDS, plan } from './beds.ts';
import { changed, isInventory, record, started, startFailed } from './record.ts';

const SCRIPT = 'trap "exit 0" TERM HUP; echo x >>runs; wc -l <runs; while :; do sleep 0.1 & wait; done';

it.each(KINDS.filter(({ without }) => !without))('$kind engine', async ({ kind, raise }) => {
  const bed = await raise();
  const engine = bed.open();
  onTestFinished(() => engine.close().then(bed.close));
  const seen = record(engine);
  await seen.until('inventory', isInventory);
  const start = (over: Partial<ContainerPlan>) =>
    engine.perform({ op: 'start', container: plan('app.1', SCRIPT, over) });
  const options = { follow: false, signal: new AbortController().signal };
  const lines = () =>
    Readable.from(engine.logs('app.1', options))
      .map(({ line }) => line.trim())
      .toArray();
  async function run(over: Partial<ContainerPlan>, log: string[], signal: NodeJS.Signals) {
    const from = seen.mark();
    start(over);
    await seen.until('start', started('app.1'), { from });
    await expect.poll(lines).toEqual(log);
    await bed.signal('app.1', signal);
    return (await seen.until('end', changed('app.1', { state: 'exited', exitCode: 0 }), { from })).container;
  }

  const first = await run({}, ['1'], 'SIGTERM');
  start({ isKept: true, claim: 'app.1|2' });
  await seen.until('refusal', startFailed('app.1|2'));
  const second = await run({ isKept: true }, ['1', '2'], 'SIGHUP');
  expect(second.id).toBe(first.id);
  if (kind === 'docker') expect([first.isInterrupted, second.isInterrupted]).toEqual([true, undefined]);
});
