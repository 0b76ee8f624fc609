/**
 * An agent binds its port seconds after that was found, and again after a restart. Nobody else may get it in
 * between.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { freePorts } from '../../cli/demo/ports.ts';

/** Among so many ports, mere chance would repeat several. */
const COUNT = 200;
const MODULE = new URL('../../cli/demo/ports.ts', import.meta.url).href;

/** Resolves only if the reserved ports let that process end. */
async function portsOfAnotherProcess(): Promise<number[]> {
  const script = `const { freePorts } = await import(process.argv[1]);
    console.log(JSON.stringify(await freePorts(${COUNT})));`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--input-type=module',
    '-e',
    script,
    MODULE,
  ]);
  return JSON.parse(stdout);
}

it('a port is given to nobody else while the process that got it runs', async () => {
  const first = await freePorts(COUNT);
  const second = await freePorts(COUNT);
  const others = await portsOfAnotherProcess();
  expect(new Set([...first, ...second, ...others]).size).toBe(3 * COUNT);
});
