/** Measures `shoal forward` beside `ssh -L` to the same container on h2, with a login on h2 (direct) or on h1 (relayed). */
import { spawn } from 'node:child_process';
import { connect } from 'node:net';
import { freePorts } from '../../cli/demo/ports.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../hosts/bed.ts';
import { forward, ON_H2, startShop } from '../long/trust/forwarding.ts';
import { type Figures, secondsSince } from './figures.ts';

const MEGABYTES = Number(process.env['SHOAL_TEST_MEGABYTES'] ?? 200);
const PORT = 9000;
/** Sends as many megabytes as the client's first line asks for. */
const SENDER = 'read count; dd if=/dev/zero bs=1000000 count=$$count 2>/dev/null';

/** Returns the time until the first byte, and the speed from then on. */
async function download(port: number, megabytes: number) {
  const start = performance.now();
  const socket = connect(port, '127.0.0.1');
  socket.write(`${megabytes}\n`);
  let firstAt = 0;
  let bytes = 0;
  for await (const chunk of socket) {
    firstAt ||= performance.now();
    bytes += chunk.length;
  }
  if (bytes !== megabytes * 1e6) throw new Error(`${bytes} bytes have arrived instead of ${megabytes} MB`);
  return { connectMs: firstAt - start, speed: megabytes / secondsSince(firstAt) };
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
        const results = {
          ssh: await download(sshPort, MEGABYTES),
          shoal: await download(own.port, MEGABYTES),
        };
        for (const [name, { speed, connectMs }] of Object.entries(results)) {
          figures.add(`forward_${way}_${name}`, 'MB/s', speed);
          figures.add(`forward_${way}_${name}_connect`, 'ms', connectMs);
        }
        figures.add(`forward_${way}_vs_ssh`, 'ratio', results.shoal.speed / results.ssh.speed);
      }
    } finally {
      ssh.kill();
      await own.stop();
    }
  }
}
