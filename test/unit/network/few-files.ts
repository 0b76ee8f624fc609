/**
 * A process that has used up its file descriptors calls programs as the agent does, and prints how each call
 * ended.
 */
import { openSync } from 'node:fs';
import { execTool } from '../../../agent/base/system/tools.ts';
import { superviseHealth } from '../../../agent/drivers/engine/process/health.ts';
import type { ProcessRecord } from '../../../agent/drivers/engine/process/state.ts';
import { monitorFirewall } from '../../../agent/drivers/network/rule-changes.ts';
import { watchKernelChanges } from '../../../agent/drivers/network/touched.ts';

const { stdout } = process;
const { promise: isOver, resolve: end } = Promise.withResolvers<void>();
const watch = watchKernelChanges(monitorFirewall(), { address: () => '192.168.0.1', mtu: () => 1_500 });
try {
  for (;;) openSync('/dev/null', 'r');
} catch {
  // EMFILE: no descriptor is left.
}
const said = await execTool('ip', ['-Version']).catch((error: Error) => error.message);
watch.since();
const container: ProcessRecord = {
  instance: '1',
  name: 'web',
  labels: {},
  ports: [],
  env: {},
  workingDir: '/',
  startedMs: 0,
  health: 'starting',
  healthcheck: { Test: ['CMD', 'true'], Retries: 1 },
};
const over = new AbortController();
let probed = '';
const tell = (_: unknown, probe = ''): void => {
  probed = probe;
  over.abort();
};
await superviseHealth(container, 0, tell, over.signal);
// An error that no code handles would end the process within this time.
setTimeout(end, 100);
await isOver;
stdout.write(`${said}, ${probed}`);
process.exit();
