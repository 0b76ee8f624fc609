/** The demo's plug ends a boot, as a real power cut does, so that the ends of its tasks are no crashes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readBootId } from '../../agent/base/system/boot.ts';
import { freePorts } from '../../cli/demo/ports.ts';
import { cutPower } from '../../cli/demo/power.ts';
import type { Host, Run } from '../../cli/demo/run.ts';
import { releasePort } from '../../cli/demo/silence.ts';

it('a host has another boot after its plug was pulled', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'shoal-plug-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const [meshPort] = await freePorts(1);
  onTestFinished(() => releasePort(meshPort!));
  const before = readBootId(join(dir, 'run'));
  await cutPower(
    { engine: 'process' } as unknown as Run,
    { name: 'ant', dir, id: null, agentPid: null, meshPort } as unknown as Host,
  );
  expect(readBootId(join(dir, 'run'))).not.toBe(before);
});
