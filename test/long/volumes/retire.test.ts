// The first server is retired from a laptop, while clients write to a folder and to PostgreSQL (rules D14,
// E27).
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { makePackage, programOf } from '../../../cli/install/make.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, BUSYBOX_IMAGE, ok, prepareImages, raiseBed, until } from '../../hosts/bed.ts';
import type { Laptop } from '../../hosts/laptop.ts';
import { type Authority, startAuthority } from '../../hosts/public/authority.ts';
import { type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { HEAL_MS, PLAIN_ENV, type Result, run } from '../../hosts/run.ts';
import { bedDir } from '../../hosts/state.ts';
import { postgresFile, postgresOn } from '../data/postgres.ts';
import { PACK_MS } from '../upgrade/released.ts';
import { makeLaptop, makeServer, withoutSshd } from '../upgrade/ssh-hosts.ts';

const DOMAIN = 'shop.test';
const POLL = { timeout: HEAL_MS, interval: 2_000 };

/** Appends the query of each request for /cgi-bin/order to a file, and answers with that file. */
const APP = `mkdir -p /site/cgi-bin; echo open >/site/index.html
cat >/site/cgi-bin/order <<'END'
#!/bin/sh
echo $$QUERY_STRING >>/data/orders
printf 'Content-Type: text/plain\\r\\n\\r\\n'
cat /data/orders
END
chmod +x /site/cgi-bin/order; exec httpd -f -p 80 -h /site`;

function composeFile(): string {
  const file = JSON.parse(postgresFile());
  file.services.app = {
    image: BUSYBOX_IMAGE,
    init: true,
    command: ['sh', '-c', APP],
    volumes: ['./data:/data'],
    depends_on: ['db'],
    deploy: { labels: { 'shoal.host': DOMAIN } },
  };
  return JSON.stringify(file);
}

/** Returns the command with these words that shoal has advised. */
function advised({ stdout, stderr }: Result, words: string): string {
  const commands = [...`${stderr}${stdout}`.matchAll(/`(shoal [^`]+)`/g)].map((match) => match[1]!);
  return commands.find((one) => one.includes(words)) ?? expect.fail(`no \`${words}\` in: ${stderr}${stdout}`);
}

describe.skipIf(!ready.ok || withoutSshd !== undefined)('a shop on one server', () => {
  let bed: Bed;
  let laptop: Laptop;
  let dns: PublicDns;
  let authority: Authority;
  let project: string;
  let pack: string;

  /** Runs a line on the laptop. With `answer` it gets a terminal. */
  async function typed(line: string, answer?: string): Promise<Result> {
    const env = { ...laptop.env, PATH: `${REPO}/cli:${laptop.env['PATH']}` };
    const shell = answer ? ['script', '-qec', line, '/dev/null'] : ['sh', '-c', line];
    const result = await run(['env', '-C', project, ...shell], { env, input: answer, timeoutMs: PACK_MS });
    if (!line.endsWith('--json')) console.info(`$ ${line}\n${result.stderr}${result.stdout}`);
    return result;
  }
  const dataOf = async (line: string) => JSON.parse((await typed(`${line} --json`)).stdout).data;
  const inside = async (index: number, script: string, input?: string): Promise<string> =>
    ok(await bed.exec(index, ['sh', '-ec', script], { env: { ...PLAIN_ENV, SHOAL_SOCKET: '' }, input }));

  /** Returns all stored orders, from the host that DNS names. */
  async function order(id: string): Promise<string[]> {
    const url = `https://${DOMAIN}/cgi-bin/order?${id}`;
    const { text } = await visit(dns.records.get(DOMAIN)!, url, { ca: authority.root });
    return text.split('\n');
  }

  function startCustomer() {
    const orders: string[] = [];
    let isOver = false;
    async function keepOrdering(): Promise<void> {
      for (let id = 1; !isOver; id++) {
        const stored = await order(`${id}`).catch((): string[] => []);
        if (stored.includes(`${id}`)) orders.push(`${id}`);
        await sleep(100);
      }
    }
    const ended = keepOrdering();
    function more() {
      const wanted = orders.length + 5;
      return until('orders are acknowledged', HEAL_MS, () => orders.length >= wanted);
    }
    function stop(): Promise<void> {
      isOver = true;
      return ended;
    }
    return { orders, more, stop };
  }

  /** Its agent waits for the invite, as that of a machine template does. */
  async function installSecond(): Promise<void> {
    const installer = `tar -xzOf ${pack} package/cli/install/install.sh`;
    await inside(2, `${installer} | sh -s -- ${pack} --start --invite-file /run/invite`);
  }

  async function joinSecond(): Promise<void> {
    const { invite } = await dataOf('shoal invite --role operator --expires 1h --yes');
    await inside(2, 'umask 077; cat >/run/invite.new; mv /run/invite.new /run/invite', invite);
    await expect.poll(() => dataOf('shoal domain ls'), POLL).toMatchObject([{ hosts: ['h1', 'h2'] }]);
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: `retire-${process.pid}`, hosts: 2, apps: ['postgres'] });
    const dir = bedDir(bed.name);
    [laptop] = await Promise.all([
      makeLaptop(join(dir, 'laptop')),
      prepareImages(bed),
      prepareCaddyImage(bed),
    ]);
    pack = await makePackage(await programOf(REPO, dir), process.arch === 'arm64' ? 'arm64' : 'x64', dir);
    project = join(dir, 'srv/shop');
    mkdirSync(project, { recursive: true });
    writeFileSync(join(project, 'compose.yaml'), composeFile());
    for (const host of bed.hosts()) {
      await makeServer(bed, host, laptop);
      // Otherwise the laptop and both hosts would see the same `./data`.
      await inside(host.index, `mkdir ${host.dir}/srv; mount --bind ${host.dir}/srv ${dir}/srv`);
    }
    dns = await startPublicDns(bed);
    authority = await startAuthority(bed);
  });

  afterAll(async () => {
    authority?.close();
    dns?.close();
    await bed?.down();
  });

  it('moves to a server that joined by itself, and loses no write', async () => {
    const [first, second] = [bed.host(1).address, bed.host(2).address];
    const postgres = postgresOn(bed, 'shop');
    dns.records.set(DOMAIN, first);
    await Promise.all([typed(`shoal host add ubuntu@${first} --package ${pack}`).then(ok), installSecond()]);
    ok(await typed(`shoal domain set --image ${CADDY_IMAGE} ${authority.flags.join(' ')}`));
    ok(await typed('shoal deploy'));
    await postgres.prepare();
    const [load, customer] = [postgres.load({ rate: 5 }), startCustomer()];
    const moreWrites = () => Promise.all([load.more(), customer.more()]);
    onTestFinished(load.stop);
    onTestFinished(customer.stop);
    await moreWrites();
    await joinSecond();

    const drained = await typed('shoal host drain h1 --with-data');
    const warning = expect.stringMatching(`warning: ${DOMAIN}.*${second}`);
    expect(drained).toMatchObject({ code: 0, stderr: warning });
    await moreWrites();
    const leave = advised(await typed('shoal host rm h1'), 'leave');
    expect(await typed(leave, 'n\n')).toMatchObject({ code: 1, stdout: expect.stringContaining(DOMAIN) });
    await moreWrites();

    // The domain is a problem until its record is corrected.
    expect(await typed(leave)).toMatchObject({ code: 1 });
    const left = await typed(`${leave} --yes`);
    expect(left).toMatchObject({ code: 0, stderr: warning });
    ok(await typed(advised(left, 'context add')));
    const cause = expect.stringContaining(first);
    // The removal renews the certificate, and that order may fail too.
    const offline = [{ state: 'failed', faults: expect.arrayContaining([cause]) }];
    expect(await dataOf('shoal domain ls')).toMatchObject(offline);
    expect(await typed('shoal host rm h1')).toMatchObject({ code: 0, stderr: warning });
    expect(await dataOf('shoal domain ls')).toMatchObject(offline);
    const problems = async () => (await dataOf('shoal status')).troubles;
    await expect
      .poll(problems, POLL)
      .toContainEqual(expect.objectContaining({ kind: 'domain-fault', cause }));
    dns.records.set(DOMAIN, second);
    await expect
      .poll(() => dataOf('shoal domain ls'), POLL)
      .toMatchObject([{ state: 'ready', pointsHere: true }]);

    expect(await inside(1, `head -1 ${project}/data/orders`)).not.toBe('');
    await bed.kill(1);
    ok(await typed('shoal deploy'));
    await moreWrites();
    await Promise.all([load.stop(), customer.stop()]);
    expect(await postgres.place()).toBe(2);
    await postgres.check(load.rows);
    expect(await order('last')).toEqual(expect.arrayContaining(customer.orders));
  });
});
