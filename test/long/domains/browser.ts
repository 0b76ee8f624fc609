// Chromium as a visitor of a bed. It has a network namespace of its own, since it gives up its requests with
// ERR_NETWORK_CHANGED whenever an address or link beside it changes, and other tests raise and end hosts on
// this machine.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium, type Page } from 'playwright-core';
import { CHROMIUM } from '../../console/chromium.ts';
import type { Hosts } from '../../hosts/bed.ts';
import { openNamespace } from '../../hosts/kernel/namespaces.ts';
import { firstAddress, gatewayOf, joinNetwork } from '../../hosts/network.ts';
import { HEAL_MS } from '../../hosts/run.ts';
import { load } from '../../hosts/state.ts';

/** The browser's place on the bed's bridge, which no host has. */
const INDEX = 99;

export interface Phone {
  page: Page;
  /** the address that the hosts see */
  address: string;
  close(): Promise<void>;
}

/** Opens a page at a phone's width. The browser asks the name server at the machine's address in the bed. */
export async function openPhone(bed: Hosts): Promise<Phone> {
  const state = load(bed.name);
  const address = firstAddress(state.subnet, INDEX);
  const namespace = await openNamespace('browser');
  // An IPv6 address would appear a moment after the link, which is a change too.
  await namespace.sh('echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6');
  const asHost = { ...state.hosts[0]!, index: INDEX, address, cut: false, loss: 0 };
  await joinNetwork({ ...state, hosts: [asHost] }, INDEX, namespace.pid);

  const { dir } = bed.host(1);
  const settings = join(dir, 'chromium.resolv');
  writeFileSync(settings, `nameserver ${gatewayOf(state.subnet)}\n`);
  const inner = `mount --bind ${settings} /etc/resolv.conf && exec ${CHROMIUM} "$@"`;
  const script = `#!/bin/sh\nexec nsenter --net --target ${namespace.pid} unshare --mount sh -c '${inner}' - "$@"\n`;
  const executablePath = join(dir, 'chromium');
  writeFileSync(executablePath, script, { mode: 0o755 });

  const args = ['--no-proxy-server', '--ignore-certificate-errors'];
  const browser = await chromium.launch({ executablePath, args });
  const page = await browser.newPage({ viewport: { width: 390, height: 844 }, isMobile: true });
  page.setDefaultTimeout(HEAL_MS);
  return { page, address, close: () => browser.close().finally(namespace.end) };
}
