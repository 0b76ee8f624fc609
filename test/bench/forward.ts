/**
 * Measures `shoal forward` beside `ssh -L` to the same container on h2, with a login on h2 (direct) or on h1
 * (relayed).
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { freePorts } from '../../cli/demo/ports.ts';
import { MAX_FORWARDED_CONNECTIONS } from '../../protocol/base/contract/sessions.ts';
import { connectorsTo } from '../cli/connectors.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../hosts/bed.ts';
import { forward, ON_H2, startShop } from '../long/trust/forwarding.ts';
import { type Figures, secondsSince } from './figures.ts';

const MEGABYTES = Number(process.env['SHOAL_TEST_MEGABYTES'] ?? 200);
const PORT = 9000;
/**
 * Sends as many megabytes as the client's first line asks for. For 0 it sends a line, and keeps the
 * connection open.
 */
const SENDER =
  'read count; [ $$count = 0 ] && echo && read rest; dd if=/dev/zero bs=1000000 count=$$count 2>/dev/null';
const CONNECTIONS_PER_RUN = 5;

/** Returns the MB/s from the first byte on. */
async function download(port: number, megabytes: number): Promise<number> {
  const socket = connect(port, '127.0.0.1');
  socket.write(`${megabytes}\n`);
  let firstAt = 0;
  let bytes = 0;
  for await (const chunk of socket) {
    firstAt ||= performance.now();
    bytes += chunk.length;
  }
  if (bytes !== megabytes * 1e6) throw new Error(`${bytes} bytes have arrived instead of ${megabytes} MB`);
  return megabytes / secondsSince(firstAt);
}

/** Resolves once the container has answered. */
async function openIdle(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  socket.write('0\n');
  await once(socket, 'data');
  return socket;
}

async function close(socket: Socket): Promise<void> {
  await once(socket.end('\n'), 'close');
}

async function firstByteMs(port: number): Promise<number> {
  const start = performance.now();
  const socket = await openIdle(port);
  const ms = performance.now() - start;
  await close(socket);
  return ms;
}

/** Sums the proportional set sizes, which count shared pages once. */
function megabytesIn(pids: number[]): number {
  const reports = pids.map((pid) => readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'));
  return reports.reduce((sum, report) => sum + Number(/^Pss:\s+(\d+)/m.exec(report)?.[1]) / 1024, 0);
}

/**
 * Returns the memory of shoal's processes for the login, plus the agent's growth, with all allowed
 * connections open.
 */
async function memoryOfPool(bed: Bed, index: number, port: number): Promise<number> {
  const agent = bed.agentPid(index);
  const before = megabytesIn([agent]);
  const pool: Socket[] = [];
  while (pool.length < MAX_FORWARDED_CONNECTIONS) pool.push(await openIdle(port));
  const growth = Math.max(0, megabytesIn([agent]) - before);
  const megabytes = growth + megabytesIn(connectorsTo(bed.host(index).shoalSocket));
  await Promise.all(pool.map(close));
  return megabytes;
}

export async function forwarding(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const command = ['busybox', 'nc', '-ll', '-p', String(PORT), '-e', 'sh', '-c', SENDER];
  const laptop = await startShop(bed, {
    services: { app: { image: BUSYBOX_IMAGE, command, deploy: ON_H2 } },
  });
  const [{ address }] = JSON.parse(ok(await bed.shoal(1, 'ps', 'shop_app', '--json'))).data;
  for (const [way, index] of Object.entries({ direct: 2, relayed: 1 })) {
    const login = `root@${bed.host(index).address}`;
    const [sshPort = 0] = await freePorts(1);
    const own = await forward(laptop, ['-H', `ssh://${login}`], 'shop_app', PORT);
    const tunnel = `127.0.0.1:${sshPort}:${address}:${PORT}`;
    const ssh = spawn('ssh', ['-N', '-L', tunnel, login], {
      env: laptop.env,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    try {
      await download(own.port, 1);
      await until('ssh forwards', 60_000, () => download(sshPort, 1).catch(() => undefined));
      for (let run = 0; run < runs; run++) {
        const speeds = {
          ssh: await download(sshPort, MEGABYTES),
          shoal: await download(own.port, MEGABYTES),
        };
        for (const [name, speed] of Object.entries(speeds))
          figures.add(`forward_${way}_${name}`, 'MB/s', speed);
        figures.add(`forward_${way}_vs_ssh`, 'ratio', speeds.shoal / speeds.ssh);
      }
      for (let count = 0; count < runs * CONNECTIONS_PER_RUN; count++) {
        const times = { ssh: await firstByteMs(sshPort), shoal: await firstByteMs(own.port) };
        for (const [name, ms] of Object.entries(times))
          figures.add(`forward_${way}_${name}_connect`, 'ms', ms);
        figures.add(`forward_${way}_connect_vs_ssh`, 'ratio', times.shoal / times.ssh);
      }
      figures.add(`forward_${way}_memory`, 'MB', await memoryOfPool(bed, index, own.port));
    } finally {
      ssh.kill();
      await own.stop();
    }
  }
}
