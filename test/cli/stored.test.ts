/**
 * The data that users have stored with each release opens whole: the disk of a host, a backup and an invite.
 * From 0.3.0 on, the disk also has a standby, an alert target and a revocation. `long/upgrade/repository.test.ts` opens its restic repository.
 * `stored/make.ts` has made them with agents of that release, and noted what their command line answered.
 */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, readlinkSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { HostInfo, ServiceDetail, TaskInfo, VolumeInfo } from '../../protocol/contract/api.ts';
import { aboutLossOf, type Receiver, startReceiver } from '../receivers.ts';
import { createHost, endAll, type Host, on, startAgent, until, volumeFolder } from './hosts.ts';
import { LEDGER, RECEIVER_PORT, RELEASES } from './stored/releases.ts';

interface Answers {
  invite: string;
  /** the invite that admitted the removed host, and one that it made */
  revokedInvites?: string[];
  /** documents of `--json` for each command */
  answers: Record<string, { data: unknown }>;
}

const json = async (host: Host, command: string): Promise<{ data: unknown }> => {
  const { code, out, err } = await on(host, ...command.split(' '), '--json');
  expect(code, err).toBe(0);
  return JSON.parse(out);
};

/** Paths of keys in `before` that `now` lacks. Of lists only the first items are compared. */
const missingIn = (now: unknown, before: unknown, path = ''): string[] => {
  if (typeof before !== 'object' || before === null || now === null) return [];
  if (typeof now !== 'object' || now === undefined) return [path];
  return Object.entries(Array.isArray(before) ? before.slice(0, 1) : before).flatMap(([key, value]) =>
    key in now ? missingIn(Reflect.get(now, key), value, `${path}.${key}`) : [`${path}.${key}`],
  );
};

const lasting = ({ data }: { data: unknown }): unknown => {
  const { id, name, version, createdAt, updatedAt, spec } = (data as { object: ServiceDetail }).object;
  return { id, name, version, createdAt, updatedAt, spec };
};
const settings = ({ data }: { data: unknown }): unknown =>
  (data as HostInfo[]).map(({ id, name, availability, labels }) => ({ id, name, availability, labels }));
const tasksOf = ({ data }: { data: unknown }): TaskInfo[] => data as TaskInfo[];

/** Returns a service's specification without the ids of its secrets and configs, which a new mesh gives anew. */
const specOf = ({ data }: { data: unknown }): unknown =>
  JSON.parse(JSON.stringify((data as { object: ServiceDetail }).object.spec), (key, value) =>
    key === 'SecretID' || key === 'ConfigID' ? undefined : value,
  );

/** Waits until blog_db has the content of its two secrets and two configs. The process engine names files by variables. */
function untilMounted(host: Host, password: string): Promise<void> {
  const files =
    '$MOUNT_RUN_SECRETS_PASSWORD $MOUNT_RUN_SECRETS_TOKEN $MOUNT_GREETING $MOUNT_ETC_CONF_D/site.conf';
  return until(`blog_db has ${password}`, async () => {
    const { out } = await on(host, 'exec', 'blog_db', 'sh', '-c', `cat ${files}`);
    return out === `${password}\nfrom-a-file\ngood-morning\nfrom-a-folder\n`;
  });
}

const hostIds: string[] = [];
afterAll(async () => {
  await endAll();
  // The tasks were killed without their agents, so their secrets are left in memory.
  for (const id of hostIds) rmSync(`/dev/shm/shoal-${id}`, { recursive: true, force: true });
});

describe.each(RELEASES)('the data of commit $commit', ({ name: release, subnet, prints }) => {
  const folder = join(import.meta.dirname, 'stored', release);
  const {
    invite,
    revokedInvites = [],
    answers,
  }: Answers = JSON.parse(readFileSync(join(folder, 'answers.json'), 'utf8'));
  const commandsOf = (word: string): string[] => Object.keys(answers).filter((it) => it.startsWith(word));
  /** The first release has no secrets, configs, volumes or domains. */
  const isRich = 'secret ls' in answers;
  /** Release 0.3.0 added standbys, alert targets and revocations. */
  const hasStandby = 'notify ls' in answers;
  const hostNamed = async (name: string, dir = name): Promise<Host> => ({
    ...(await createHost(`${dir}-${release}`)),
    name,
  });

  let ant: Host;
  /** texts of the files, as they were before today's agent started */
  let stored: { identity: string | null; root: string | null };
  let receiver: Receiver;

  beforeAll(async () => {
    ant = await hostNamed('ant');
    execFileSync('tar', ['-xzf', join(folder, 'data.tar.gz'), '-C', ant.dir]);
    const textOf = (pattern: string): string | null =>
      globSync(join(ant.dir, 'data', pattern)).map((file) => readFileSync(file, 'utf8'))[0] ?? null;
    stored = { identity: textOf('identity.json'), root: textOf('root-*.key') };
    receiver = await startReceiver(`${subnet}.1`, RECEIVER_PORT);
    // The invite names this address, which no other program has.
    await startAgent(ant, ['--listen', `${subnet}.1:7946`, '--socket', ant.socket]);
    hostIds.push(...((await json(ant, 'hosts')).data as HostInfo[]).map(({ id }) => id));
  });

  afterAll(() => receiver?.close());

  /** Compares the kinds of data that release 0.2 added with its answers. */
  async function expectNewerKinds(host: Host): Promise<void> {
    const kept: Record<string, string[]> = {
      'secret ls': ['name', 'stack', 'bytes', 'services'],
      'config ls': ['name', 'stack', 'bytes', 'services'],
      domains: ['name', 'isPlain', 'routes', 'certificate'],
      'domains set': ['authority', 'email'],
    };
    for (const [command, keys] of Object.entries(kept)) {
      const pick = ({ data }: { data: unknown }): unknown =>
        [data].flat().map((item) => keys.map((key) => Reflect.get(item as object, key)));
      expect(pick(await json(host, command)), command).toEqual(pick(answers[command]!));
    }
    await untilMounted(host, 'second-password');
    const { networks } = JSON.parse((await on(host, 'backup', '-')).out).backup;
    expect(networks).toMatchObject([{ name: 'shared' }]);
    expect(await on(host, 'logout', 'registry.example.org')).toMatchObject({ code: 0 });
  }

  describe('the disk of a host', () => {
    it('has the identity of the host and the root key, if the mesh has one', async () => {
      const { keys } = JSON.parse((await on(ant, 'backup', '--keys', '-')).out).backup;
      expect(keys).toEqual(stored);
    });

    it('has all hosts with their labels, and which ones are drained', async () => {
      expect(settings(await json(ant, 'hosts'))).toEqual(settings(answers['hosts']!));
    });

    it.each(commandsOf('inspect'))('has a service with its settings and versions: %s', async (command) => {
      expect(lasting(await json(ant, command))).toEqual(lasting(answers[command]!));
    });

    it('has no service that was removed', async () => {
      const names = tasksOf(await json(ant, 'services')).map(({ name }) => name);
      expect(names).toEqual(tasksOf(answers['services']!).map(({ name }) => name));
    });

    it('has the events', async () => {
      const { out } = await on(ant, 'events', '--since', '9999d');
      for (const text of ['cat joined the mesh', 'service shop_removed was removed'])
        expect(out).toContain(text);
    });

    it('lets the host run again what it ran, but no finished job', async () => {
      const own = tasksOf(answers['ps']!).filter(({ host }) => host === 'ant');
      const wanted = own.map(({ name, state }) => [name, state]);
      expect(wanted).toContainEqual(['shop_job.1', 'finished']);
      await until('the same runs', async () => {
        const now = tasksOf(await json(ant, 'ps')).filter(({ host }) => host === 'ant');
        return JSON.stringify(now.map(({ name, state }) => [name, state])) === JSON.stringify(wanted);
      });
      const job = ({ name }: TaskInfo): boolean => name === 'shop_job.1';
      expect(tasksOf(await json(ant, 'ps')).find(job)?.containerId).toBe(own.find(job)?.containerId);
    });

    it('tells the release of hosts that have not come back', async () => {
      const { out } = await on(ant, 'version');
      expect(/agents differ in version: [\d.]+ \(\S+\): ant; (.*): bee, cat/.exec(out)?.[1], out).toBe(
        prints,
      );
    });

    it.runIf(isRich)('has secrets, configs, a network, a registry login, domains and their certificate', () =>
      expectNewerKinds(ant),
    );

    it.runIf(isRich)('has a volume with its data', async () => {
      expect((await on(ant, 'volume', 'ls')).out).toMatch(/blog_data +ant +blog_db/);
      expect(readFileSync(join(volumeFolder(ant, 'blog_data'), 'rows'), 'utf8')).toBe('three rows');
    });

    it.runIf(isRich)('has the history of services, with the former content of a secret', async () => {
      for (const command of commandsOf('history'))
        expect((await json(ant, command)).data).toMatchObject(answers[command]!.data as object);
      expect(await on(ant, 'rollback', '-d', 'blog_site', '--to', '1')).toMatchObject({ code: 0 });
      expect((await on(ant, 'inspect', 'blog_site')).out).toContain('site:1');
      expect(await on(ant, 'rollback', '-d', 'blog_db')).toMatchObject({ code: 0 });
      await untilMounted(ant, 'first-password');
    });

    it('has the version before the last one, to which a service can go back', async () => {
      expect((await on(ant, 'history', 'shop_changed')).out).toContain('image changed:2 -> changed:3');
      expect(await on(ant, 'rollback', '-d', 'shop_changed')).toMatchObject({ code: 0 });
      expect((await on(ant, 'inspect', 'shop_changed')).out).toContain('changed:2');
    });
  });

  it.each(Object.keys(answers))('--json has every key that it had: %s', async (command) => {
    // A task has no ports while the rollbacks above replace it.
    await expect.poll(async () => missingIn(await json(ant, command), answers[command])).toEqual([]);
  });

  describe.runIf(hasStandby)('what release 0.3.0 added', () => {
    async function startStored(name: string, number: number): Promise<Host> {
      const host = await hostNamed(name);
      execFileSync('tar', ['-xzf', join(folder, `${name}.tar.gz`), '-C', host.dir]);
      await startAgent(host, ['--listen', `${subnet}.${number}:7946`, '--socket', host.socket]);
      return host;
    }

    it('an alert target is told of a host that has not come back', async () => {
      expect((await json(ant, 'notify ls')).data).toMatchObject([
        { name: 'team', kind: 'webhook', exposedTo: ['eel'] },
      ]);
      await until(
        'it is told',
        async () => aboutLossOf('bee', receiver.hooked('/hook'), 'firing').length > 0,
      );
      expect(aboutLossOf('eel', receiver.hooked('/hook'), 'firing')).toEqual([]);
    });

    it('a standby is listed, and takes over with its data', async () => {
      const vault = ({ data }: { data: unknown }) =>
        (data as VolumeInfo[]).find(({ name }) => name === 'vault_data');
      const [copy] = vault(await json(ant, 'volume ls'))?.standby?.copies ?? [];
      expect(copy?.host).toBe('ant');
      // A further pass may have ended between the answer and the end of the agents.
      const answered = vault(answers['volume ls']!)?.standby?.copies[0]?.takenAt;
      expect(Date.parse(copy?.takenAt ?? '')).toBeGreaterThanOrEqual(Date.parse(answered ?? ''));
      // The alert above has shown that the owner counts as failed.
      const used = await on(ant, 'volume', 'use', 'vault_data', 'ant');
      expect(used, used.err).toMatchObject({ code: 0 });
      await until('its task reads the last row', async () => {
        const { out } = await on(ant, 'exec', 'vault_db', 'sh', '-c', 'cat $MOUNT_DATA/ledger');
        return out === `${LEDGER}the last row\n`;
      });
      const data = volumeFolder(ant, 'vault_data');
      expect([readlinkSync(join(data, 'link')), statSync(join(data, 'ledger')).mode & 0o777]).toEqual([
        'ledger',
        0o640,
      ]);
    });

    it('a revoked host stays out, with its invites and what it has signed since', async () => {
      // cat was away during the removal, and has taken a later change from eel.
      const [cat, eel] = await Promise.all([startStored('cat', 3), startStored('eel', 4)]);
      await until('it has left', async () =>
        (await on(eel, 'hosts')).err.includes('was removed from the mesh'),
      );
      const [admitting = '', own = ''] = revokedInvites;
      const refusalOf = async (revoked: string): Promise<string> => {
        let said = '';
        await until('it has finished leaving', async () => {
          said = (await on(eel, 'join', revoked)).err;
          return !said.includes('is joining or leaving');
        });
        return said;
      };
      expect(await refusalOf(admitting)).toContain('its invite was revoked');
      expect(await refusalOf(own)).toContain('its invite comes from a host that was removed');
      expect(settings(await json(ant, 'hosts'))).toEqual(settings(answers['hosts']!));
      const configsOf = async (host: Host) => (await on(host, 'config', 'ls')).out.match(/\w+-removal/g);
      for (const host of [cat, ant]) await expect.poll(() => configsOf(host)).toEqual(['before-removal']);
    });
  });

  it('an invite lets a host in', async () => {
    const dog = await hostNamed('dog');
    await startAgent(dog);
    expect(await on(dog, 'join', invite)).toMatchObject({ code: 0 });
    await until('it holds the services', async () => (await on(dog, 'services')).out.includes('shop_web'));
  });

  it('a backup brings everything to a new mesh', async () => {
    // The backup has settings for hosts of this name.
    const fresh = await hostNamed('ant', 'fresh');
    await startAgent(fresh);
    expect(await on(fresh, 'init')).toMatchObject({ code: 0 });
    const restore = async () => {
      const args = ['--json', '--host', 'bee=', '--host', 'cat=', join(folder, 'backup.json')];
      const rows: { name: string; action: string; error: string | null }[] = JSON.parse(
        (await on(fresh, 'restore', ...args)).out,
      ).data;
      return rows.map(({ name, action, error }) => `${name}: ${error ?? action}`);
    };
    const volumes = [...(isRich ? ['blog_data'] : []), ...(hasStandby ? ['vault_data'] : [])];
    const lost = volumes.map((name) => `${name}: impossible`);
    expect((await restore()).filter((row) => !/: (create|update)$/.test(row))).toEqual(lost);
    expect((await restore()).filter((row) => !row.endsWith(': same'))).toEqual(lost);
    hostIds.push(...((await json(fresh, 'hosts')).data as HostInfo[]).map(({ id }) => id));
    for (const command of commandsOf('inspect'))
      expect(specOf(await json(fresh, command))).toEqual(specOf(answers[command]!));
    expect((await on(fresh, 'host', 'inspect', 'ant')).out).toContain('rack: a');
    if (!isRich) return;
    expect(await on(fresh, 'volume', 'forget', 'blog_data')).toMatchObject({ code: 0 });
    await expectNewerKinds(fresh);
    if (!hasStandby) return;
    expect(await on(fresh, 'notify', 'test', 'team')).toMatchObject({ code: 0 });
    expect(receiver.hooked('/hook').filter(({ state }) => state === 'test')).toHaveLength(1);
  });
});
