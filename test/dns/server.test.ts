/** The server over time: ports, changes of the zone, the death of its thread, and TCP by RFC 7766. */
import { fork } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import { afterEach, expect, test, vi } from 'vitest';
import { frameDnsMessage } from '../../agent/drivers/dns/framing.ts';
import { type Dns, type DnsOptions, startDns } from '../../agent/drivers/dns/server.ts';
import { freePorts } from '../../cli/demo/ports.ts';
import { DOMAIN, hosts, question, services } from '../unit/naming/mesh.ts';
import { askTcp, askUdp } from './client.ts';

const threads = vi.hoisted(() => [] as Worker[]);
/** The threads that have sent a message, which they do once they have loaded. */
const heard = vi.hoisted(() => new Set<Worker>());
vi.mock('node:worker_threads', async (original) => {
  const actual = await original<typeof import('node:worker_threads')>();
  class Watched extends actual.Worker {
    constructor(...given: ConstructorParameters<typeof actual.Worker>) {
      super(...given);
      threads.push(this);
      this.once('message', () => heard.add(this));
    }
  }
  return { ...actual, Worker: Watched };
});

const WEB = question(`web.shop.${DOMAIN}`, 'A');
const ANY_PORT = [{ address: '127.0.0.1', port: 0 }];
let dns: Dns | undefined;
afterEach(async () => {
  await dns?.close();
  threads.splice(0);
});

async function start(over: Partial<DnsOptions> = {}): Promise<number> {
  // A new thread binds the port again, so no other test may get it meanwhile.
  const [port = 0] = await freePorts(1);
  dns = await startDns({
    listen: [{ address: '127.0.0.1', port }],
    domain: DOMAIN,
    self: 'h1',
    localSubnets: ['127.0.0.0/8'],
    upstreams: [],
    ...over,
  });
  return dns.bound[0]?.port ?? 0;
}

const load = () => dns!.update({ serial: 7, services: services.map((one) => [one.id, one]), hosts });
const rcode = async (port: number, packet = WEB) =>
  (await askUdp(port, packet, 500).catch(() => ({ rcode: 'none' }))).rcode;

test('DNS answers SERVFAIL before the first view, then the view, then each change', async () => {
  const port = await start();
  expect((await askUdp(port, WEB)).rcode).toBe('SERVFAIL');
  load();
  await expect.poll(() => rcode(port)).toBe('NOERROR');
  dns!.update({ serial: 8, services: [['01', null]] });
  await expect.poll(() => rcode(port)).toBe('NXDOMAIN');
});

test("after a change of local subnets, clients get the host's address", async () => {
  const port = await start();
  load();
  const first = async () => (await askUdp(port, question(`1.web.${DOMAIN}`, 'A'))).answers[0]?.data;
  await expect.poll(first).toBe('172.17.0.2');
  dns!.setLocalSubnets([]);
  await expect.poll(first).toBe('10.0.0.1');
});

test.skipIf(process.getuid?.() !== 0)(
  'DNS listens on further addresses, also after its thread died',
  async () => {
    await start();
    dns!.listenAt('127.0.53.54');
    const bound = () => dns!.bound.map(({ address, port }) => `${address} ${port === 53}`);
    await expect.poll(bound).toEqual(['127.0.0.1 false', '127.0.53.54 true']);
    dns!.listenAt('127.0.53.54');
    await threads[0]!.terminate();
    await expect.poll(() => threads.length).toBe(2);
    await expect.poll(bound).toEqual(['127.0.0.1 false', '127.0.53.54 true']);
  },
);

test('a dead thread is replaced on the same port with the whole zone', async () => {
  const said: string[] = [];
  const port = await start({ log: (line) => said.push(line) });
  load();
  await expect.poll(() => rcode(port)).toBe('NOERROR');
  await threads[0]!.terminate();
  await expect.poll(() => rcode(port), { interval: 5 }).toBe('NOERROR');
  expect(said).toEqual([expect.stringContaining('is being restarted')]);
});

test('a new thread is ended only once it has loaded', async () => {
  await start();
  await threads[0]!.terminate();
  await expect.poll(() => threads.length, { interval: 1 }).toBe(2);
  await dns!.close();
  expect(heard.has(threads[1]!)).toBe(true);
});

test('no port is lost when threads die one after the other', async () => {
  // These threads die while they load, which the native module for batches would not survive.
  const port = await start({ batch: false });
  load();
  await expect.poll(() => rcode(port)).toBe('NOERROR');
  for (let death = 1; death <= 4; death++) {
    await threads.at(-1)!.terminate();
    await expect.poll(() => threads.length, { interval: 1 }).toBe(death + 1);
  }
  await expect.poll(() => heard.has(threads.at(-1)!)).toBe(true);
  await expect.poll(() => dns!.bound).toEqual([{ address: '127.0.0.1', port }]);
  // A question is lost while the port passes from the main thread to the new one.
  await expect.poll(() => rcode(port)).toBe('NOERROR');
});

test.skipIf(process.getuid?.() !== 0)('if port 53 is taken, DNS uses another port and says so', async () => {
  const holder = createSocket('udp4');
  await new Promise<void>((bound) => holder.bind(53, '127.0.53.53', bound));
  const taken = { address: '127.0.53.53', port: 53 };
  await start({ listen: [taken] });
  expect(dns!.bound).toEqual([{ ...taken, port: 8653 }]);
  const reason = expect.stringMatching(
    /^the port is taken by .* \(process \d+\): configure that program to .* restart the agent; until then DNS answers on port 8653$/,
  );
  expect(dns!.failed).toEqual([{ ...taken, reason }]);
  holder.close();
});

test('DNS answers while the main thread stalls, and then reports how old its zone was', async () => {
  const agent = fork(new URL('stalling-agent.ts', import.meta.url), {
    stdio: ['pipe', 'inherit', 'inherit', 'ipc'],
  });
  const said = async () => (await once(agent, 'message'))[0];
  const port = await said();
  await expect.poll(() => rcode(port)).toBe('NOERROR');
  agent.send('stall');
  await said();
  let answered = 0;
  const endMs = performance.now() + 1_100;
  for (; performance.now() < endMs; answered++) expect((await askUdp(port, WEB)).rcode).toBe('NOERROR');
  agent.stdin!.end('x');
  const { staleSeconds, questions } = await said();
  expect(questions).toMatchObject({ forward: 0, drop: 0 });
  expect(questions.reply).toBeGreaterThanOrEqual(answered);
  expect(staleSeconds).toBeGreaterThan(1);
  agent.kill();
});

test('a taken port is named and skipped, and the others are served', async () => {
  const holder = createSocket('udp4');
  await new Promise<void>((bound) => holder.bind(0, '127.0.0.1', bound));
  const taken = { address: '127.0.0.1', port: holder.address().port };
  const said: string[] = [];
  const port = await start({ listen: [...ANY_PORT, taken], log: (line) => said.push(line) });
  expect(dns!.failed).toEqual([{ ...taken, reason: expect.stringContaining('the port is taken by ') }]);
  expect(said).toEqual([expect.stringContaining(`127.0.0.1:${taken.port}`)]);
  expect((await askUdp(port, WEB)).rcode).toBe('SERVFAIL');
  holder.close();
});

test('a domain that is not a name ends the start', async () => {
  await expect(startDns({ listen: [], domain: '', self: 'h1', localSubnets: [] })).rejects.toThrow(
    /not a domain name/,
  );
});

test('TCP accepts questions in any pieces, and a length of zero ends the connection', async () => {
  const port = await start();
  load();
  await expect.poll(() => rcode(port)).toBe('NOERROR');
  const asked = [WEB, question(`big.${DOMAIN}`, 'A'), question(`nope.${DOMAIN}`, 'A')];
  const stream = Buffer.concat(asked.map((packet) => frameDnsMessage(packet)));
  const pieces = [
    stream.subarray(0, 1),
    stream.subarray(1, 40),
    stream.subarray(40, 41),
    stream.subarray(41),
  ];
  const replies = await askTcp(port, pieces, 3);
  expect(replies.map((reply) => [reply.rcode, reply.answers.length])).toEqual([
    ['NOERROR', 2],
    ['NOERROR', 90],
    ['NXDOMAIN', 0],
  ]);
  expect(await askTcp(port, [Buffer.from([0, 0])], 1)).toEqual([]);
});
