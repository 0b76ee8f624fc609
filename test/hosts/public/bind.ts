// Debian's BIND with one zone that a TSIG key may change, and a client that resolves by it.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { Resolver } from 'node:dns/promises';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HEAL_MS, must, until } from '../run.ts';

export const BIND_TOOLS = ['named'] as const;

export interface Bind {
  /** flags of `shoal domains zone add` */
  flags: string[];
  server: string;
  /** as `ALGORITHM:NAME:SECRET`; the second key may only read */
  key: string;
  readingKey: string;
  /** all records but the SOA, sorted */
  transfer(): Promise<string[]>;
  close(): void;
}

/** `records`: lines of a zone file. */
export async function startBind(
  parent: string,
  address: string,
  port: number,
  zone: string,
  records: string[] = [],
): Promise<Bind> {
  const dir = mkdtempSync(join(parent, 'bind-'));
  const secret = randomBytes(32).toString('base64');
  const keyBlock = (name: string): string =>
    `key "${name}" {\n\talgorithm hmac-sha256;\n\tsecret "${secret}";\n};\n`;
  const files = {
    'tsig.key': keyBlock('shoal'),
    zone: ['$TTL 5', '@ SOA ns admin 1 60 60 600 5', '@ NS ns', `ns A ${address}`, ...records, ''].join('\n'),
    'named.conf': `${keyBlock('shoal')}${keyBlock('reader')}controls { };
options { directory "${dir}"; pid-file none; session-keyfile none; listen-on port ${port} { ${address}; }; listen-on-v6 { none; };
  recursion no; dnssec-validation no; notify no; allow-transfer { any; }; };
zone "${zone}" { type primary; file "zone"; update-policy { grant shoal zonesub ANY; }; };
`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
  const child = spawn('/usr/sbin/named', ['-g', '-n', '1', '-c', join(dir, 'named.conf')], {
    stdio: 'ignore',
  });
  const server = `${address}:${port}`;
  await until('BIND answers', HEAL_MS, async () => (await addressesAt(server, `ns.${zone}`)).length > 0);
  return {
    flags: ['--rfc2136', server, '--key', join(dir, 'tsig.key'), '--ttl', '5'],
    server,
    key: `hmac-sha256:shoal:${secret}`,
    readingKey: `hmac-sha256:reader:${secret}`,
    transfer: async () =>
      (await must(['dig', '+noall', '+answer', `@${address}`, '-p', `${port}`, zone, 'AXFR']))
        .split('\n')
        .map((line) => line.replace(/\s+/g, ' '))
        .filter((line) => line !== '' && !line.includes(' SOA '))
        .sort(),
    close: () => void child.kill('SIGKILL'),
  };
}

export async function addressesAt(server: string, name: string): Promise<string[]> {
  const resolver = new Resolver({ timeout: 1_000, tries: 2 });
  resolver.setServers([server]);
  return resolver.resolve4(name).catch(() => []);
}

/** Returns a function that gives the first address of a name, and keeps it for the TTL of 5 s. */
export function firstAddress(server: string, name: string): () => Promise<string> {
  let [address, until] = ['', 0];
  return async () => {
    if (performance.now() >= until)
      [address = '', until] = [(await addressesAt(server, name))[0], performance.now() + 5_000];
    if (address === '') throw new Error(`connect to ${name}: DNS has no address`);
    return address;
  };
}
