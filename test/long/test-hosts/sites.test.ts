// The network of a bed with two sites, on hosts without engines.
import { describe, expect, it, onTestFinished } from 'vitest';
import { probeTcp } from '../../../agent/drivers/mesh/probe.ts';
import { isPublicIpv4 } from '../../../protocol/base/formats/public-address.ts';
import { attachBed, type Bed, createBed, ok, until } from '../../hosts/bed.ts';
import { joinNetwork, raiseBridge } from '../../hosts/network.ts';
import { findInits, powerOn, startInside } from '../../hosts/power.ts';
import { HEAL_MS, must } from '../../hosts/run.ts';
import { freeName, measured, timed } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import type { Layout } from '../../hosts/sites/layout.ts';
import { HOME_LINE, sitesOf } from '../../hosts/sites/sites.ts';
import { wireSites } from '../../hosts/sites/wiring.ts';
import { load } from '../../hosts/state.ts';

/** Port 80 tells a client its address and port, and port 81 sends 40 Mbit. */
const SERVER = `const serve = (port, answer) => net.createServer((it) => it.on('error', () => {}).end(answer(it))).listen(port, '0.0.0.0');
serve(81, () => Buffer.alloc(5e6));
serve(80, (it) => 'hello ' + it.remoteAddress + ' ' + it.remotePort);`;

async function raiseBare(layout: Omit<Layout, 'home'>): Promise<Bed> {
  const state = await createBed(freeName('sites'), 3, { sites: { ...layout, home: [2, 3] } });
  const bed = attachBed(state.name);
  onTestFinished(() => bed.down());
  await raiseBridge(state.subnet);
  await wireSites(state);
  for (const { index, address } of bed.hosts()) {
    const pid = await powerOn(state, index);
    await joinNetwork(state, index, pid);
    await startInside(pid, {
      argv: [process.execPath, '-e', SERVER],
      logFile: '/dev/null',
      cwd: '/',
      env: {},
    });
    await until(`h${index} serves`, HEAL_MS, async () => (await probeTcp(address, 80, 1_000)) === 'open');
  }
  return bed;
}

/** Returns the server's answer, or the error of the connect. */
async function call(bed: Bed, from: number, address: string): Promise<string> {
  const { stdout, stderr } = await bed.exec(from, ['busybox', 'nc', '-w', '2', address, '80']);
  return stdout || stderr;
}

describe.skipIf(!available().ok)('a rented host, and two behind a home router', () => {
  it('lets connections out and none in, and leaves nothing behind', async () => {
    const bed = await raiseBare({ decoy: true });
    const sites = sitesOf(bed);
    const rented = bed.host(1).address;
    expect(bed.hosts().map(({ address }) => isPublicIpv4(address))).toEqual([true, false, false]);
    expect(await call(bed, 2, rented)).toContain(`hello ${sites.homeAddress()} `);
    expect(await call(bed, 2, bed.host(3).address)).toContain(`hello ${bed.host(2).address} `);
    expect(await call(bed, 1, sites.homeAddress())).toContain('refused');
    expect(await sites.decoyPackets()).toEqual([]);
    expect(await call(bed, 1, bed.host(2).address)).toContain('refused');
    expect(await sites.decoyPackets()).toEqual([`${rented} tcp 80: 1`]);

    ok(await bed.exec(3, ['sysctl', 'net.ipv4.ip_local_port_range=40000 40009']));
    const answers = await Promise.all([1, 2, 3].map(() => call(bed, 3, rented)));
    expect(answers.join('\n'), 'ports are random').toMatch(/ (?!4000\d)\d+$/m);

    const { subnet } = load(bed.name);
    await bed.down();
    expect(findInits(bed.name)).toEqual([]);
    expect(await must(['sh', '-c', 'ip link; ip route'])).not.toMatch(new RegExp(`shoal${subnet}\\D`));
  });

  it('cuts, blocks, parts, changes the address and takes the power, here beside a cloud', async () => {
    const bed = await raiseBare({ cloud: true });
    const sites = sitesOf(bed);
    const rented = sites.publicAddress(1);
    expect(await call(bed, 2, bed.host(1).address)).toContain('timed out');
    await sites.cutLine();
    expect(await call(bed, 2, rented)).toContain('timed out');
    await sites.healLine();
    await bed.partition([[1, 3], [2]]);
    expect(await call(bed, 2, rented)).toContain('timed out');
    expect(await call(bed, 3, rented)).toContain('hello');
    await sites.block('tcp dport 80');
    expect(await call(bed, 3, rented)).toContain('timed out');
    await bed.healAll();

    const before = sites.homeAddress();
    const after = await sites.changeAddress();
    expect(await call(bed, 2, rented)).toContain(`hello ${after} `);
    expect(await call(bed, 1, before)).toContain('timed out');
    await sites.powerOff();
    expect(bed.status().map(({ on }) => on)).toEqual([true, false, false]);
    expect(await call(bed, 1, after)).toContain('timed out');
  });

  it('moves a running flow of UDP to the new address', async () => {
    const bed = await raiseBare({});
    const sites = sitesOf(bed);
    const script = `dgram.createSocket('udp4').bind(4000).send('x', 4000, '${bed.host(1).address}', () => process.exit())`;
    const send = () => bed.exec(2, [process.execPath, '-e', script]);
    ok(await send());
    const address = await sites.changeAddress();
    expect((await sites.capture(send)).packets[0]).toContain(`IP ${address}.`);
  });

  it('delays, limits and records the line', async () => {
    const bed = await raiseBare({ line: HOME_LINE });
    const sites = sitesOf(bed);
    const rented = bed.host(1).address;
    const { packets, bytes } = await sites.capture(() => call(bed, 2, rented));
    expect(bytes.includes('hello')).toBe(true);
    expect(packets[0]).toContain(`> ${rented}.80: tcp`);
    await sites.changeAddress();

    // These are lower limits, which a busy machine cannot break.
    const pings = ok(await bed.exec(2, ['busybox', 'ping', '-c', '3', rented]));
    const roundTripMs = Number(/max = ([\d.]+)/.exec(pings)?.[1]);
    measured('a round trip', roundTripMs);
    expect(roundTripMs).toBeGreaterThan(78);
    const tookMs = await timed(async () => {
      expect(ok(await bed.exec(2, ['bash', '-c', `wc -c </dev/tcp/${rented}/81`]))).toBe('5000000');
    });
    measured('40 Mbit', tookMs);
    expect(tookMs).toBeGreaterThan(4_000);
  });
});
