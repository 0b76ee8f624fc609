/**
 * Stands for an agent that freezes a cgroup, says so, and never thaws it. Arguments: the freezer's file, and
 * the limit in ms.
 */
import { freezeCgroups } from '../../../agent/drivers/engine/docker/cgroup-freezer.ts';

const [file = '', limitMs = ''] = process.argv.slice(2);
await freezeCgroups([file], Number(limitMs));
console.log('frozen');
setInterval(() => undefined, 1_000);
