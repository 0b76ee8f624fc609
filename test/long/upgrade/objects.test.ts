// Invites, secrets, networks, certificates and events between today's agent and one of release 0.8, and
// objects of a type that only a later release has (rules O1, T10). The agents run on loopback, and their
// tasks are processes. Each test goes on where the last has ended.
import type { ChildProcess } from 'node:child_process';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient } from '../../../cli/connection/client/client.ts';
import type { EventInfo } from '../../../protocol/base/contract/api.ts';
import type { StateRestoreItem } from '../../../protocol/base/contract/restore.ts';
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import {
  createHost,
  endAgent,
  endAll,
  type Host,
  inviteOf,
  LAUNCHER,
  on,
  startAgent,
} from '../../cli/hosts.ts';
import { REPO } from '../../hosts/agent.ts';
import { must, ok } from '../../hosts/run.ts';
import { prepareRelease, shoalOf } from './released.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: objects in a mesh with a host of release 0.8, because ${ready.why}`);

const STACK = `
services:
  web:
    image: none
    command: [sleep, "1000"]
    secrets: [key]
    deploy: { mode: global }
secrets: { key: { external: true } }
`;

const FIX = 'shoal host upgrade released';

const WEBHOOK = `import { object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE, SEALED_FOR_OPERATORS } from '../type.ts';

export const webhookType: ObjectType<{ url: string }> = {
  type: 'webhook',
  shape: object({ url: text(2_000) }),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: SEALED_FOR_OPERATORS,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: true,
  most: 100,
};
`;

/**
 * Makes a copy of the sources that has one more type, added as protocol/README.md says. Returns its launcher.
 */
function shoalWithWebhooks(tree: string): string {
  for (const name of ['agent', 'cli', 'protocol', 'package.json', 'package-lock.json'])
    cpSync(join(REPO, name), join(tree, name), { recursive: true });
  symlinkSync(join(REPO, 'node_modules'), join(tree, 'node_modules'));
  writeFileSync(join(tree, 'protocol/model/objects/types/webhook.ts'), WEBHOOK);
  const index = join(tree, 'protocol/model/objects/index.ts');
  const listed = readFileSync(index, 'utf8').replace('  networkType,\n', '$&  webhookType,\n');
  writeFileSync(index, `import { webhookType } from './types/webhook.ts';\n${listed}`);
  return join(tree, 'cli/shoal');
}

const decoded = (content: string | null | undefined) =>
  content && Object(decode(Buffer.from(content, 'base64')));

describe.skipIf(!ready.ok)('a mesh with a host of release 0.8', () => {
  const hosts = {} as Record<'today' | 'released' | 'third', Host>;
  let agentOfToday: ChildProcess;
  let agentOfReleased: ChildProcess;

  /** Runs the command line of 0.8. */
  const older = ({ socket }: Host, ...args: string[]) => must([shoalOf(), '--socket', socket, ...args]);
  /** Runs the command line of a host's own release. */
  async function shoal(host: Host, ...args: string[]): Promise<string> {
    if (host.launcher === shoalOf()) return older(host, ...args);
    const { code, out, err } = await on(host, ...args);
    return ok({ code, stdout: out, stderr: err });
  }
  const json = async (host: Host, ...args: string[]) => JSON.parse(await shoal(host, ...args, '--json')).data;
  const docker = ({ socket }: Host, ...args: string[]) => must(['docker', '-H', `unix://${socket}`, ...args]);
  const backupOf = async ({ socket }: Host) =>
    (await createClient(socket).call('GET /backup', { query: { keys: true } })).data;
  const poll = <T>(look: () => Promise<T>) => expect.poll(look, { interval: 200 });
  const onBoth = (look: (host: Host) => Promise<unknown>, wanted: unknown) =>
    poll(() => Promise.all([hosts.today, hosts.released].map(look))).toEqual([wanted, wanted]);

  function file(name: string, text: string): string {
    const path = join(hosts.today.dir, name);
    writeFileSync(path, text);
    return path;
  }

  beforeAll(async () => {
    for (const name of ['today', 'released', 'third'] as const) hosts[name] = await createHost(name);
    const launcher = shoalWithWebhooks(join(hosts.today.dir, 'webhooks'));
    hosts.today.launcher = launcher;
    hosts.third.launcher = launcher;
    hosts.released.launcher = shoalOf();
    [agentOfToday, agentOfReleased] = await Promise.all([
      startAgent(hosts.today),
      startAgent(hosts.released),
    ]);
    await older(hosts.released, 'init');
    await shoal(hosts.today, 'join', await older(hosts.released, 'invite', '--uses', '1'));
  });

  afterAll(endAll);

  it("counts the use of its invite by today's host, and admits a host of 0.8 by today's invite", async () => {
    const late = { ...(await createHost('late')), launcher: shoalOf() };
    const agent = await startAgent(late);
    await older(late, 'join', await shoal(hosts.today, 'invite', '--uses', '1'));
    await onBoth(
      (host) => json(host, 'invite', 'ls'),
      [
        expect.objectContaining({ by: 'released', uses: 1, hosts: ['today'] }),
        expect.objectContaining({ by: 'today', uses: 1, hosts: ['late'] }),
      ],
    );
    await older(late, 'leave');
    await endAgent(agent, 'SIGTERM');
  });

  it("today's host reads and removes a secret of 0.8, but does not change it", async () => {
    const { today, released } = hosts;
    const valueOn = async (host: Host) => {
      const { files = [] } = await backupOf(host);
      return atob(files.find(({ kind }) => kind === 'secret')?.content?.content ?? '');
    };
    await shoal(released, 'secret', 'set', 'key', file('key', 'first'));
    await shoal(released, 'deploy', '-f', file('shop.yml', STACK), 'shop');
    await onBoth(valueOn, 'first');
    await expect(shoal(today, 'secret', 'set', 'key', file('key', 'second'))).rejects.toThrow(FIX);
    await shoal(today, 'rm', 'shop_web');
    await shoal(today, 'secret', 'rm', 'key');
    await onBoth((host) => json(host, 'secret', 'ls'), []);
  });

  it("today's host reads and removes a network of 0.8, but creates none", async () => {
    const create = (host: Host) =>
      docker(host, 'network', 'create', '-d', 'overlay', '--label', `by=${host.name}`, 'front');
    const maker = (host: Host) =>
      docker(host, 'network', 'inspect', '-f', '{{.Labels.by}}', 'front').catch(() => null);
    await expect(create(hosts.today)).rejects.toThrow(FIX);
    await create(hosts.released);
    await onBoth(maker, 'released');
    await docker(hosts.today, 'network', 'rm', 'front');
    await onBoth(maker, null);
  });

  it("today's host reads the settings of domains, and each host replaces the other's certificate", async () => {
    const { today, released } = hosts;
    await expect(shoal(today, 'domain', 'set', '--email', 'one@a.test')).rejects.toThrow(FIX);
    await shoal(released, 'domain', 'set', '--email', 'two@a.test');
    await onBoth((host) => json(host, 'domain', 'set'), expect.objectContaining({ email: 'two@a.test' }));

    const keyOn = async (host: Host) => {
      const { files = [] } = await backupOf(host);
      return decoded(files.find(({ kind }) => kind === 'certificate')?.content?.content)?.key.trim();
    };
    const [key, chain] = [join(today.dir, 'key.pem'), join(today.dir, 'chain.pem')];
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=c.test';
    const names = ['-addext', 'subjectAltName=DNS:c.test'];
    for (const host of [released, today, released]) {
      await must(['openssl', ...request.split(' '), ...names, '-keyout', key, '-out', chain]);
      await shoal(host, 'domain', 'cert', 'c.test', chain, key);
      await onBoth(keyOn, readFileSync(key, 'utf8').trim());
    }
    await shoal(today, 'domain', 'cert', 'c.test', '--rm');
    await onBoth(keyOn, undefined);
  });

  it("either host sets a label, and both have the event with the command's user", async () => {
    const lastEvent = async (host: Host) => {
      const lines = (await shoal(host, 'events', '--json')).split('\n');
      return lines
        .map((line): EventInfo => JSON.parse(line))
        .findLast(({ kind }) => kind === 'host.labelled');
    };
    for (const { name, socket, launcher = '' } of [hosts.today, hosts.released]) {
      const label = [launcher, '--socket', socket, 'host', 'label', 'today', `by=${name}`];
      await must(label, { env: { USER: 'alice' } });
      await onBoth(lastEvent, expect.objectContaining({ host: 'today', by: name, caller: 'alice' }));
    }
  });

  it("passes the input and output of `shoal run` to today's host, which begins none itself", async () => {
    const { today, released } = hosts;
    const compose = file('one.yml', 'services: {job: {image: none, command: sleep 1000}}');
    await shoal(released, 'deploy', '-f', compose, 'one');
    const run = ['run', '-i', '--host', today.name, 'one_job', 'cat'];
    expect(await must([shoalOf(), '--socket', released.socket, ...run], { input: 'one\ntwo' })).toBe(
      'one\ntwo',
    );
    // Its container is a new service.
    await expect(shoal(today, 'run', 'one_job', 'true')).rejects.toThrow(FIX);
    await shoal(today, 'rm', '--stack', 'one');
  });

  it("after the last upgrade, takes the command line of 0.8 and restores a backup of 0.8's agent", async () => {
    const { today, released } = hosts;
    const backup = join(released.dir, 'backup.json');
    await older(released, 'secret', 'set', 'key', file('key', 'third'));
    await older(released, 'deploy', '-f', file('shop.yml', STACK), 'shop');
    await shoal({ ...released, launcher: LAUNCHER }, 'backup', backup);
    await endAgent(agentOfReleased, 'SIGTERM');
    released.launcher = LAUNCHER;
    await startAgent(released);
    await poll(() => older(today, 'secret', 'set', 'key', file('key', 'fourth'))).toBeDefined();
    await older(today, 'deploy', '-f', file('shop.yml', STACK), 'shop');
    expect(await older(today, 'run', 'shop_web', '--', 'echo', 'hello')).toBe('hello');
    await older(today, 'rm', 'shop_web');
    expect(await json(today, 'restore', backup)).toContainEqual(
      expect.objectContaining({ name: 'shop_web', action: 'create', error: null }),
    );
    await older(today, 'rm', 'shop_web');
  });

  it("refuses a host of 0.8 by today's invite from now on", async () => {
    const stranger = { ...(await createHost('stranger')), launcher: shoalOf() };
    await startAgent(stranger);
    await expect(older(stranger, 'join', await inviteOf(hosts.today))).rejects.toThrow('newer release');
  });

  it('has an object of a new type passed on and ended by a host without that type, and restores it from a backup', async () => {
    const { today, released, third } = hosts;
    const put = (url: string) =>
      createClient(today.socket).call('POST /objects', {
        body: { type: 'webhook', name: 'chat', content: Buffer.from(encode({ url })).toString('base64') },
      });
    const urlOnThird = async () => decoded((await backupOf(third)).objects?.[0]?.content)?.url;
    const rowsWith = async (word: string) =>
      (await backupOf(released)).rows.filter((row) => Buffer.from(row, 'base64').includes(word));
    const restored = async (host: Host, ...args: string[]) => {
      const items: StateRestoreItem[] = await json(host, 'restore', ...args);
      return items.find(({ name }) => name === 'webhook chat')?.action;
    };

    await put('opensesame');
    const [backup, withoutKeys] = [join(today.dir, 'with-keys.json'), join(today.dir, 'without-keys.json')];
    await shoal(today, 'backup', '--keys', backup);
    await shoal(today, 'backup', withoutKeys);
    const { objects } = JSON.parse(readFileSync(withoutKeys, 'utf8')).backup;
    expect(objects).toMatchObject([{ name: 'chat', content: null }]);
    const agentOfThird = await startAgent(third);
    await shoal(third, 'join', await inviteOf(released));
    await poll(urlOnThird).toBe('opensesame');
    expect(await rowsWith('opensesame')).toEqual([]);
    const [before] = await rowsWith('webhook');

    await endAgent(agentOfThird, 'SIGTERM');
    await put('changed');
    await poll(() => rowsWith('webhook')).toEqual([expect.not.stringContaining(before!)]);
    await endAgent(agentOfToday, 'SIGTERM');
    await startAgent(third);
    await poll(urlOnThird).toBe('changed');
    expect(await json(released, 'services')).toEqual([]);

    expect(await restored(third, backup)).toBe('newer');
    expect(await urlOnThird()).toBe('changed');
    expect(await restored(third, '--overwrite', backup)).toBe('update');
    expect(await urlOnThird()).toBe('opensesame');
    expect(await restored(third, withoutKeys)).toBe('same');
    const { code, out } = await on(released, 'restore', backup, '--json');
    const failed = JSON.parse(out).data.filter(({ error }: StateRestoreItem) => error !== null);
    expect([code, failed]).toMatchObject([1, [{ name: 'webhook chat' }]]);
  });
});
