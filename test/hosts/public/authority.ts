// A real ACME server for a bed: Debian's pebble, behind a relay with which tests count requests and disturb
// them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { createServer, request } from 'node:https';
import { selfSigned } from '../../self-signed.ts';
import { type Hosts, until } from '../bed.ts';
import { HEAL_MS } from '../run.ts';
import { outsideOf } from './dns.ts';
import { visit } from './visitor.ts';

/** Commands for domains, with their Debian packages. */
export const PUBLIC_TOOLS = ['caddy', 'pebble', 'openssl'] as const;

export type Step = 'order' | 'challenge' | 'finalize';
const STEPS: Readonly<Record<string, Step>> = {
  'order-plz': 'order',
  chalZ: 'challenge',
  'finalize-order': 'finalize',
};

export interface Authority {
  /** flags of `shoal domains set` */
  flags: string[];
  /** root of the certificates that it issues */
  root: string;
  /** steps that pebble has carried out, with the address of the host that asked */
  done: { step: Step; from: string }[];
  /** the host that has answered a challenge which `disturb` has held up; `done` lists no challenges */
  challengedBy?: string | undefined;
  /** is called after each such step; true: it answers in pebble's place, or never */
  disturb: (step: Step, response: ServerResponse) => boolean;
  close(): void;
}

/** Takes `port` and the next two. `validSeconds`: lifetime of its certificates. */
export async function startAuthority(
  bed: Hosts,
  port = 14_000,
  validSeconds = 90 * 86_400,
): Promise<Authority> {
  const host = outsideOf(bed);
  const { cert, key, certFile, keyFile } = selfSigned(bed.host(1).dir, `IP:${host}`);
  const pebble = {
    ...{ listenAddress: `${host}:${port + 1}`, managementListenAddress: `${host}:${port + 2}` },
    ...{ certificate: certFile, privateKey: keyFile, httpPort: 80, certificateValidityPeriod: validSeconds },
  };
  writeFileSync(`${certFile}.json`, JSON.stringify({ pebble }));
  const env = { PEBBLE_VA_NOSLEEP: '1', PEBBLE_AUTHZREUSE: '0', PEBBLE_WFE_NONCEREJECT: '10' };
  const child = spawn('pebble', ['-config', `${certFile}.json`, '-dnsserver', `${host}:53`], {
    env,
    stdio: 'ignore',
  });
  const root = await until('pebble answers', HEAL_MS, () =>
    visit(host, `https://${host}:${port + 2}/roots/0`, { ca: cert }).catch(() => null),
  );
  const authority: Authority = {
    flags: ['--authority', `https://${host}:${port}/dir`, '--root', certFile],
    root: root.text,
    done: [],
    disturb: () => false,
    close() {
      child.kill('SIGKILL');
      relay.close().closeAllConnections();
    },
  };
  const relay = createServer({ cert, key }, (asked, response) => {
    const { method, url: path = '', headers, socket } = asked;
    const passed = request(
      { host, port: port + 1, ca: cert, method, path, headers, agent: false },
      (answer) => {
        const { statusCode = 500 } = answer;
        const step = statusCode < 300 && STEPS[path.split('/')[1] ?? ''];
        if (step && step !== 'challenge') authority.done.push({ step, from: socket.remoteAddress ?? '' });
        if (!step || !authority.disturb(step, response))
          return void answer.pipe(response.writeHead(statusCode, answer.headers));
        if (step === 'challenge') authority.challengedBy = socket.remoteAddress;
        answer.resume();
      },
    );
    asked.pipe(passed.on('error', () => response.destroy()));
  });
  await once(relay.listen(port, host), 'listening');
  return authority;
}
