import { openEngine } from '../../agent/drivers/engine/engine.ts';
import type { ContainerPlan } from '../../protocol/base/engine.ts';
import { HOST, MESH } from './beds.ts';

/**
 * A process with only an engine in it, for tests to kill. Arguments: engine URL, container plan as JSON.
 * Prints the first event.
 */
const [url = '', container = ''] = process.argv.slice(2);
const plan: ContainerPlan = JSON.parse(container);
const engine = openEngine(url, { mesh: () => MESH, host: HOST });
engine.start((event) => {
  if (event.event === 'inventory') engine.perform({ op: 'start', container: plan });
  if (event.event === 'started') process.stdout.write(`${JSON.stringify(event)}\n`);
});
setInterval(() => undefined, 60_000);
