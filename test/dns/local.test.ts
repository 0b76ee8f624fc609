/** Clients count as containers of this host by the address that they ask from. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { localSubnets } from '../../agent/drivers/dns/local.ts';

test.each([
  ["Docker's own bridge", 'docker0', null, true],
  ['another bridge that Docker uses', 'br0', ['veth12ab34c', 'veth56de78f'], true],
  ['that bridge before its first container', 'br0', [], true],
  ['a bridge to the network of the site', 'br0', ['veth12ab34c', 'eth0'], false],
  ['a bridge of virtual machines', 'virbr0', ['vnet0'], false],
  ['a network card', 'eth0', null, false],
])('%s', (_what, name, ports, isLocal) => {
  const kernel = mkdtempSync(join(tmpdir(), 'shoal-net-'));
  try {
    mkdirSync(join(kernel, name));
    if (ports) mkdirSync(join(kernel, name, 'brif'));
    for (const port of ports ?? []) mkdirSync(join(kernel, name, 'brif', port));
    const entry = { address: '10.7.0.1', cidr: '10.7.0.1/16', netmask: '', mac: '', internal: false };
    const found = localSubnets({ [name]: [{ ...entry, family: 'IPv4' }] }, kernel);
    expect(found).toEqual(['127.0.0.0/8', '10.7.0.1', ...(isLocal ? ['10.7.0.1/16'] : [])]);
  } finally {
    rmSync(kernel, { recursive: true });
  }
});
