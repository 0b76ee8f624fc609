// Public DNS and a certificate authority for a bed of `npm run hosts`.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Hosts } from '../bed.ts';
import { setUp } from '../setup.ts';
import { bedDir } from '../state.ts';
import { PUBLIC_TOOLS, startAuthority } from './authority.ts';
import { ALL_NAMES, startPublicDns } from './dns.ts';
import { CADDY_IMAGE, prepareCaddyImage } from './images.ts';

/**
 * Leads all names below `.test` to an address and issues their certificates, until a signal comes or the bed
 * is taken down.
 */
export async function serveDomains(bed: Hosts, address: string): Promise<void> {
  const ready = await setUp(console.log, PUBLIC_TOOLS);
  if (!ready.ok) throw new Error(ready.why);
  await prepareCaddyImage(bed);
  using started = new DisposableStack();
  const dns = started.adopt(await startPublicDns(bed), (it) => it.close());
  dns.records.set(ALL_NAMES, address);
  const authority = started.adopt(await startAuthority(bed), (it) => it.close());
  const rootFile = join(bedDir(bed.name), 'root.pem');
  writeFileSync(rootFile, authority.root);
  console.log(`${ALL_NAMES} leads to ${address} until Ctrl-C. Before you deploy a domain, run:
  shoal domain set --image ${CADDY_IMAGE} ${authority.flags.join(' ')}
Then visit it:
  curl --noproxy '*' --cacert ${rootFile} --connect-to ::${address}: https://shop.test`);
  const ending = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => ending.abort());
  while (!ending.signal.aborted && existsSync(rootFile)) {
    // A host forgets its name server when it loses power, and this fails while it is off.
    await dns.attach().catch(() => undefined);
    await pause(2_000);
  }
}
