/** An agent that freezes the writers of `db`, says so, and never thaws them. Argument: the engine's URL. */
import { openEngine } from '../../../agent/engine/engine.ts';
import { HOST, MESH } from '../../engine/beds.ts';

const [url = '', limitMs = ''] = process.argv.slice(2);
const engine = openEngine(url, { mesh: () => MESH, host: HOST });
await engine.freezeWriters?.(['db'], Number(limitMs));
console.log('frozen');
setInterval(() => undefined, 1_000);
