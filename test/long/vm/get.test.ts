// From a bare laptop and a bare server to HTTPS, by the lines of the manual. Each test goes on where the last
// has ended.
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loadApps } from '../../hosts/apps/images.ts';
import { type Authority, PUBLIC_TOOLS, startAuthority } from '../../hosts/public/authority.ts';
import { type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ok, type Result } from '../../hosts/run.ts';
import { setUp } from '../../hosts/setup.ts';
import { type BareLaptop, createBareLaptop } from '../../hosts/vm/bare-laptop.ts';
import { type Machines, raiseMachines, SLOW_MS, setUpMachines, USER } from '../../hosts/vm/machines.ts';
import type { Releases } from '../../releases.ts';
import { blockWith, installLines, publish, VERSION } from '../upgrade/published.ts';
import { typePatiently } from './patience.ts';

let ready = await setUpMachines(console.warn);
if (ready.ok) ready = await setUp(console.warn, PUBLIC_TOOLS);
if (!ready.ok) console.warn(`left out: virtual machines, because ${ready.why}`);

const PAGE = 'docs/install.md';
const DOMAIN = 'shop.test';

describe.skipIf(!ready.ok)('a bare laptop and a bare server', () => {
  let bed: Machines;
  let dns: PublicDns;
  let authority: Authority;
  let releases: Releases;
  let laptop: BareLaptop;
  /** the commands that a user cannot do without */
  const needed: string[] = [];

  /** Types a line in the project's folder. Each line has a new shell, so earlier exports are repeated. */
  async function tried(line: string): Promise<Result> {
    const exports = needed.filter((one) => one.startsWith('export '));
    const result = await laptop.type(['cd shop', ...exports, line].join('\n'));
    console.info(`$ ${line}\n${result.stderr}${result.stdout}`);
    return result;
  }
  const typed = async (line: string): Promise<string> => ok(await tried(line), line);
  const patiently = (line: string): Promise<string> => typePatiently(tried, line);

  async function counted(lines: string, type = typed): Promise<void> {
    for (const line of lines.split(/\n|&&|;/)) {
      await type(line);
      needed.push(line);
    }
  }

  beforeAll(async () => {
    bed = await raiseMachines(`vm-get-${process.pid}`, 1);
    dns = await startPublicDns(bed);
    dns.records.set(DOMAIN, bed.host(1).address);
    authority = await startAuthority(bed);
    releases = await publish(bed.laptop.dir, ['linux-x64']);
    laptop = await createBareLaptop(bed.laptop, releases.caFile);
    mkdirSync(join(laptop.home, 'shop'));
    const file = blockWith(PAGE, 'shoal.host').replace('shop.example.com', DOMAIN);
    writeFileSync(join(laptop.home, 'shop/compose.yaml'), file);
  });

  afterAll(async () => {
    for (const server of [releases, authority, dns]) server?.close();
    await bed?.down();
  });

  it('get the command without root, Node.js, npm, git or Docker', async () => {
    expect(await typed('id -un; ! command -v node npm git docker shoal')).toBe(USER);
    await counted(installLines(releases));
    expect(await typed('shoal --version')).toContain(VERSION);
  });

  it('check the compose file before there is a host', async () => {
    expect(await typed(blockWith(PAGE, '--check'))).toContain('compose.yaml');
  });

  it('serve the project by HTTPS after four commands', async () => {
    const { address, dockerSocket } = bed.host(1);
    await counted(blockWith(PAGE, 'shoal host add').replace(/\S+@\S+/, `${USER}@${address}`));

    // Only the test needs these steps, since it reaches neither a registry nor Let's Encrypt.
    await loadApps(['nginx'], [dockerSocket]);
    await prepareCaddyImage(bed);
    cpSync(authority.flags.at(-1) ?? '', join(laptop.home, 'ca.pem'));
    await patiently(
      `shoal domain set --image ${CADDY_IMAGE} ${authority.flags.with(-1, '~/ca.pem').join(' ')}`,
    );

    await counted(blockWith(PAGE, 'shoal deploy\n'), patiently);
    const page = async () => (await visit(address, `https://${DOMAIN}/`, { ca: authority.root })).text;
    await expect.poll(page, { timeout: SLOW_MS, interval: 5_000 }).toContain('Welcome to nginx');
    expect(needed).toHaveLength(4);
  });
});
