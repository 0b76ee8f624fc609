/** What `shoal doctor` says about the certificate on a host's port 443. Only root may listen there. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { checkIngress } from '../../../agent/features/domains/checkup.ts';
import { selfSigned } from '../../self-signed.ts';

const HOST = { name: 'h1', address: '127.44.3.1', hasPorts: false, hasProxy: true };

async function listen(server: Server, port: number): Promise<void> {
  await once(server.listen(port, HOST.address), 'listening');
  onTestFinished(() => void server.close());
}

const silentServer = (): Server => createServer((socket) => socket.on('error', () => undefined).resume());

const faultsFor = (serial: string): Promise<string[]> =>
  checkIngress({ hosts: [HOST], names: [{ name: 'a.test', serial }], ports: [], backends: [] });

describe.skipIf(process.getuid?.() !== 0)('the check of a proxy', () => {
  it("accepts only the mesh's certificate", async () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-checkup-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const { cert, key } = selfSigned(folder, 'DNS:a.test');
    await listen(silentServer(), 80);
    await listen(createTlsServer({ cert, key }), 443);
    expect(await faultsFor(new X509Certificate(cert).serialNumber)).toEqual([]);
    expect(await faultsFor('01')).toEqual([expect.stringContaining('does not serve the certificate')]);
  });

  it('does not blame the certificate if the proxy is only slow', async () => {
    await listen(silentServer(), 80);
    await listen(silentServer(), 443);
    expect(await faultsFor('01')).toEqual([expect.stringContaining('did not finish a TLS handshake')]);
  });
});
