// A server at home, h2, behind a router that forwards nothing and a slow line. h1 and h3 are rented, and
// their public addresses are not on their interfaces. The tests are the steps of one story, in order.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { loadApps } from '../../hosts/apps/images.ts';
import { type Bed, ok, prepareImages, raiseBed, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { type Authority, startAuthority } from '../../hosts/public/authority.ts';
import { type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import * as scene from '../../hosts/scenario.ts';
import { HOME_LINE, type Sites, sitesOf } from '../../hosts/sites/sites.ts';
import { eventsAt, problemsAt, volumeAt } from '../data/answers.ts';
import { postgresOn } from '../data/postgres.ts';
import { filesFile, notesFile, on, pairFile } from './home-stacks.ts';

const [RENTED, HOME, THIRD] = [1, 2, 3];
const BOTH_WAYS = [
  [RENTED, HOME],
  [HOME, RENTED],
] as const;
const NOTE = 'only-for-the-family';
const POLL = { timeout: 60_000, interval: 250 };

let bed: Bed;
let sites: Sites;
let dns: PublicDns;
let authority: Authority;

const at = (index: number, ...words: string[]) => tell(bed.host(index), ...words);
const sh = async (index: number, script: string) => ok(await bed.exec(index, ['sh', '-ec', script]), script);
const logOf = (index: number): string => readFileSync(bed.host(index).logFile, 'utf8');
const publicFlags = (index: number): string[] => ['--public-address', sites.publicAddress(index)];
const inBox = (index: number, script: string) => at(index, 'exec', 'files_box', 'sh', '-c', script);
const tasksAtHome = async () =>
  scene.idsOf([...(await running(bed, 'pg_db')), ...(await running(bed, 'pg_web'))]);

const stateOf = async (index: number, seenBy: number) =>
  (await scene.hostsAt(bed.host(seenBy))).find(({ name }) => name === `h${index}`)?.state;

/** True if a visitor of this host gets the row from the database at home. */
async function isServed(index = RENTED): Promise<boolean> {
  // While an agent is down, Docker may take 4 s to turn to the second resolver.
  const options = { ca: authority.root, signal: AbortSignal.timeout(10_000) };
  const page = visit(sites.publicAddress(index), 'https://notes.test/cgi-bin/note', options);
  return page.then(({ text }) => text.includes(NOTE)).catch(() => false);
}
const untilServed = (index = RENTED) =>
  until(`h${index} serves the note`, POLL.timeout, () => isServed(index));

/**
 * Sends visitors during an action and until the page is back. Prints the longest gap, and returns the number
 * of failures.
 */
async function failuresDuring(what: string, action: () => Promise<unknown>): Promise<number> {
  const times = [performance.now()];
  const visits: Promise<unknown>[] = [];
  const timer = setInterval(
    () => visits.push(isServed().then((is) => is && times.push(performance.now()))),
    500,
  );
  try {
    await action();
    const count = times.length;
    await until('visitors are served', POLL.timeout, () => times.length > count + 4);
  } finally {
    clearInterval(timer);
  }
  const failures = (await Promise.all(visits)).filter((served) => !served).length;
  const gaps = times.map((time, index) => time - (times[index - 1] ?? time));
  const gapMs = Math.max(...gaps);
  scene.measured(`${what}: ${failures} of ${visits.length} requests failed, longest gap`, gapMs);
  return failures;
}

/** Runs an action, and checks that neither side has taken a host for failed meanwhile. */
async function withNobodyFailed(action: () => Promise<unknown>): Promise<void> {
  const verdicts = () => [RENTED, HOME].map((index) => logOf(index).match(/host h\d is failed/g));
  const before = verdicts();
  await action();
  expect(verdicts()).toEqual(before);
}

/**
 * Records the line, which may carry only the packets of agents and of WireGuard, and the visits to a domain
 * (rule E24).
 */
async function withNothingPlain(action: () => Promise<unknown>): Promise<void> {
  const { packets, bytes } = await sites.capture(action);
  expect(packets.length).toBeGreaterThan(0);
  const allowed = new RegExp(`(\\.794[69]|${sites.publicAddress(RENTED)}\\.(80|443))\\b`);
  expect(packets.filter((packet) => !allowed.test(packet))).toEqual([]);
  // An encrypted heartbeat has at least 99 bytes, and a plain one of a small mesh far fewer.
  expect(packets.filter((packet) => /\.7946\b.*UDP, length [67]\d$/.test(packet))).toEqual([]);
  for (const text of [NOTE, 'shoal web', 'GET / HTTP/1']) expect(bytes.includes(text), text).toBe(false);
}

async function untilSynced(index: number): Promise<void> {
  const sinceMs = Date.now();
  await until('the standby is new', scene.HEAL_MS, async () => {
    const copies = (await volumeAt(bed.host(index), 'files_data'))?.standby?.copies;
    return copies?.some(({ takenAt }) => Date.parse(takenAt ?? '') > sinceMs);
  });
}

describe.skipIf(!ready.ok)('a server at home', () => {
  beforeAll(async () => {
    const layout = { home: [HOME], line: HOME_LINE, decoy: true, cloud: true };
    bed = await raiseBed({
      name: scene.freeName('home'),
      hosts: 3,
      agents: true,
      sites: layout,
      classicStore: [RENTED, HOME],
    });
    sites = sitesOf(bed);
    dns = await startPublicDns(bed);
    authority = await startAuthority(bed);
    await Promise.all([prepareImages(bed), loadApps(['postgres'], [bed.host(HOME).dockerSocket])]);
    await prepareCaddyImage(bed);
    await at(RENTED, 'init', ...publicFlags(RENTED));
    await at(HOME, 'join', await at(RENTED, 'invite'), '--site', 'home');
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail')
      for (const index of [RENTED, HOME]) console.log(logOf(index).split('\n').slice(-40).join('\n'));
    expect(await sites.decoyPackets()).toEqual([]);
  });
  afterAll(async () => {
    authority?.close();
    dns?.close();
    await bed?.down();
  });

  it('has containers, names, exec and logs in both directions, all encrypted', () =>
    withNothingPlain(async () => {
      await scene.deploy(bed, RENTED, 'pair', pairFile());
      for (const [from, to] of BOTH_WAYS) {
        expect(await at(from, 'exec', `pair_at${to}`, 'wget', '-qO-', `http://at${from}/`)).toBe('shoal web');
        expect(await at(from, 'logs', `pair_at${to}`)).toContain(`started at ${to}`);
      }
    }));

  it('answers from PostgreSQL by HTTPS through the rented host', async () => {
    dns.records.set('notes.test', sites.publicAddress(RENTED));
    await at(RENTED, 'domains', 'set', '--image', CADDY_IMAGE, ...authority.flags);
    await scene.deploy(bed, RENTED, 'pg', notesFile(HOME));
    await postgresOn(bed).sql(`create table note as select '${NOTE}'`);
    await at(HOME, 'domain', 'add', 'pg_web', 'notes.test');
    await withNothingPlain(untilServed);
  });

  it('passes the checks of `shoal doctor` on both sides', async () => {
    for (const index of [RENTED, HOME])
      expect(await at(index, 'doctor')).toContain('encrypted: 1 of 1 pairs');
  });

  it.each(BOTH_WAYS)('sends an image from h%i to h%i', async (from, to) => {
    const { dir, shoalSocket: socket, dockerSocket } = bed.host(from);
    const cwd = join(dir, 'project');
    mkdirSync(cwd);
    writeFileSync(join(cwd, 'Dockerfile'), `FROM ${WEB_IMAGE}\nCOPY compose.yaml /made\n`);
    const job = { build: '.', command: ['ls', '/made'], deploy: { mode: 'replicated-job', ...on(to) } };
    writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services: { job } }));
    const env = {
      PATH: process.env.PATH ?? '',
      HOME: cwd,
      DOCKER_BUILDKIT: '0',
      DOCKER_HOST: `unix://${dockerSocket}`,
    };
    const { code, out, err } = await shoal(['deploy', '--build', `made${from}`], { socket, cwd, env });
    expect(code, out + err).toBe(0);
    expect(await at(from, 'logs', `made${from}_job`)).toContain('/made');
  });

  it('moves, backs up, restores and syncs a volume in both directions', async () => {
    await scene.deploy(bed, HOME, 'files', filesFile('manual'));
    await expect.poll(() => inBox(HOME, `echo ${NOTE} >/data/note`), POLL).toBe('');
    await withNothingPlain(async () => {
      for (const [to, from] of BOTH_WAYS) {
        await sh(to, 'shoal volume backup files_data >/run/saved.tar');
        await inBox(to, 'rm /data/note');
        await sh(to, 'shoal volume restore files_data </run/saved.tar');
        // After a restore, no move replaces the copy that the first move has left.
        if (to === HOME) await at(from, 'volume', 'rm', 'files_data', '--host', `h${to}`);
        await at(from, 'volume', 'move', 'files_data', '--to', `h${to}`);
        await expect.poll(() => inBox(from, 'cat /data/note'), POLL).toBe(NOTE);
        expect(await running(bed, 'files_box')).toMatchObject([{ host: to }]);
        await untilSynced(to);
      }
    });
  });

  it('fails no request while a third host joins, which then serves too', async () => {
    const failures = await failuresDuring('a third host joins', async () => {
      await at(THIRD, 'join', await at(RENTED, 'invite', '--yes'), ...publicFlags(THIRD));
      await scene.untilAllAlive(bed);
      await untilServed(THIRD);
    });
    expect(failures).toBe(0);
  });

  it("stays alive while a standby's sync fills the line (rule V34)", async () => {
    await scene.deploy(bed, HOME, 'files', filesFile('fenced'));
    await untilSynced(HOME);
    expect(await running(bed, 'files_box')).toMatchObject([{ host: HOME }]);
    await inBox(HOME, 'head -c 25000000 /dev/urandom >/data/large');
    await withNobodyFailed(() => failuresDuring('a sync of 25 MB', () => untilSynced(HOME)));
  });

  it('follows a new address of its router (rule X6)', () =>
    withNobodyFailed(async () => {
      await failuresDuring('the home address changes', sites.changeAddress);
      await expect.poll(() => at(RENTED, 'logs', 'pair_at2'), POLL).toContain('started');
    }));

  it('has paused no task of a fenced volume for either', async () => {
    expect(await eventsAt(bed.host(HOME), 'volume.frozen')).toEqual([]);
    await at(RENTED, 'stack', 'rm', 'files');
  });

  it('keeps its containers while its agent is down', async () => {
    const before = await tasksAtHome();
    const failures = await failuresDuring('the agent at home is down', async () => {
      await bed.stopAgent(HOME, 'SIGKILL');
      await expect.poll(() => stateOf(HOME, RENTED), POLL).toBe('agent-down');
      // In this time a host or a port that gives no answer is given up.
      await pause(12_000);
      expect(await stateOf(HOME, RENTED)).toBe('agent-down');
      await bed.startAgent(HOME);
      await scene.untilAllAlive(bed);
    });
    expect([failures, await tasksAtHome()]).toEqual([0, before]);
  });

  it('is dialled inside WireGuard when it has no link of its own, also with a firewall (rule X8)', async () => {
    await bed.stopAgent(HOME);
    // From here on the agent does not listen on its address inside WireGuard.
    await bed.startAgent(HOME, { extraFlags: ['--listen', `${bed.host(HOME).address}:7946`] });
    await scene.untilAllAlive(bed);
    await sh(HOME, `iptables -A INPUT -p tcp --dport 7946 ! -s ${bed.host(HOME).address}/24 -j DROP`);
    await sites.block('tcp dport 7946');
    const logs = async () =>
      await expect.poll(() => at(RENTED, 'logs', 'pair_at2'), POLL).toContain('started');
    await withNobodyFailed(logs).finally(sites.healLine);
  });

  it("names the pair and sends nothing plain while WireGuard's port is blocked (rule X5)", async () => {
    const faults = (index: number) => problemsAt(bed.host(index), 'overlay-fault');
    const blocked = async (): Promise<void> => {
      await sites.block('udp dport 7949');
      // Both public hosts report the tunnel, and the problem names one of them.
      const either = [RENTED, THIRD].map((index) =>
        expect.objectContaining({
          text: `the tunnel between h${index} and h2 is down, so h${index} cannot serve notes.test`,
          cause: `a firewall probably blocks UDP port 7949 of ${sites.publicAddress(index)}`,
        }),
      );
      await expect.poll(() => faults(RENTED), POLL).toContainEqual(expect.toBeOneOf(either));
      await expect.poll(() => at(RENTED, 'logs', 'pair_at2'), POLL).toContain('started');
      expect(await at(RENTED, 'host', 'ls')).toContain('tunnel down');
      const fetched = scene.cli(
        bed.host(RENTED),
        'exec',
        'pair_at2',
        'sh',
        '-c',
        'timeout 3 wget -qO- at1 || echo none',
      );
      expect([await isServed(), (await fetched).out]).toEqual([false, 'none\n']);
    };
    await withNobodyFailed(() => withNothingPlain(blocked)).finally(sites.healLine);
    await failuresDuring('the port is open again', async () => undefined);
    await expect.poll(() => faults(RENTED), POLL).toEqual([]);
  });

  it('returns with a new address after both sides have given each other up (rule X7)', async () => {
    await sites.cutLine();
    const verdicts = () => Promise.all([stateOf(HOME, RENTED), stateOf(RENTED, HOME)]);
    await expect.poll(verdicts, POLL).toEqual(['failed', 'failed']);
    await sites.changeAddress();
    await failuresDuring('the line is back', sites.healLine);
    await scene.untilAllAlive(bed);
    await untilServed(THIRD);
  });

  it('is reached again after the rented host has lost its WireGuard device, and after its reboot (rule X7)', async () => {
    await failuresDuring('the device is lost', () => sh(RENTED, 'ip link delete shoalwg'));
    await bed.kill(RENTED);
    await bed.raise(RENTED);
    await failuresDuring('the rented host has booted', () => scene.untilAllAlive(bed));
  });

  it('has failed when it loses power although its router refuses, and serves after its return (rule V32)', async () => {
    await bed.kill(HOME);
    const verdict = async () => await expect.poll(() => stateOf(HOME, RENTED), POLL).toBe('failed');
    scene.measured('the verdict on the host at home', await scene.timed(verdict));
    await bed.raise(HOME);
    await failuresDuring('the host at home has booted', () => scene.untilAllAlive(bed));
  });
});
