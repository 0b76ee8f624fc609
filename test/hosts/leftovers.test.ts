// Beds leave the machine as they found it, also when they overlap or their process is killed.
import { existsSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { BRIDGE_FILTER } from './bridge-filter.ts';
import { type OwnMachine, openOwnMachine } from './own-machine.ts';
import { ok } from './run.ts';
import { available } from './setup.ts';
import { BEDS_DIR } from './state.ts';

const HERE = import.meta.dirname;
/**
 * Raises a bed's network, without hosts. The process then ends without any cleanup, as a killed test does.
 */
const RAISE = `
import { createBed } from '${HERE}/bed.ts';
import { raiseBridge } from '${HERE}/network.ts';
const [name, owner] = process.argv.slice(1);
if (owner === 'test') process.env.VITEST = 'true';
await raiseBridge((await createBed(name, 1, {})).subnet);
process.kill(process.pid, 'SIGKILL');`;

describe.skipIf(!available().ok || !existsSync(BRIDGE_FILTER))('a machine with beds', () => {
  let machine: OwnMachine;
  beforeEach(async () => {
    machine = await openOwnMachine();
  });
  afterEach(() => machine.end());

  // Processes are found by their bed's name on the whole machine, so no other bed may have these names.
  const [one, other] = ['leftovers-one', 'leftovers-other'];
  const hosts = (...args: string[]) => machine.run(process.execPath, `${HERE}/main.ts`, ...args);
  const down = async (name: string) => ok(await hosts('--name', name, 'down'));
  const sh = async (script: string) => ok(await machine.run('sh', '-ec', script));
  const filter = () => sh(`cat ${BRIDGE_FILTER}`);

  async function raise(name: string, owner: 'test' | 'user' = 'test'): Promise<void> {
    const raised = await machine.run(process.execPath, '--input-type=module', '--eval', RAISE, name, owner);
    expect(raised).toMatchObject({ code: 137, stderr: '' });
  }

  it.each(['0', '1'])('has its bridge filter at %s again after the last of two beds', async (before) => {
    await sh(`echo ${before} >${BRIDGE_FILTER}`);
    const settings = await sh('grep -r . /proc/sys/net/bridge; ip -brief link; ls /run');
    await Promise.all([raise(one), raise(other)]);
    await down(one);
    expect(await filter()).toBe('0');
    await down(other);
    expect(await sh('grep -r . /proc/sys/net/bridge; ip -brief link; ls /run')).toBe(settings);
  });

  it('keeps the filter off for a bed that starts while the last one ends', async () => {
    await raise(one);
    await Promise.all([down(one), raise(other)]);
    expect(await filter()).toBe('0');
    await down(other);
    expect(await filter()).toBe('1');
  });

  it('does not wait for a bed that a reboot has ended', async () => {
    await sh(`ln -s rebooted ${BEDS_DIR}/.subnet-250`);
    await raise(one);
    await down(one);
    expect(await filter()).toBe('1');
  });

  it('loses the downloads and the beds of killed tests by `clean`, but no bed in use', async () => {
    await sh(`mkdir ${BEDS_DIR}/.download`);
    await raise(one);
    await raise(other, 'user');
    expect(await hosts('clean')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(`bed ${other} is up`),
    });
    expect(await sh(`ls -A ${BEDS_DIR}`)).toContain('.download');
    await down(other);
    await raise(one);
    ok(await hosts('clean'));
    expect([await sh(`ls -A ${BEDS_DIR}`), await filter()]).toEqual(['', '1']);
  });
});
