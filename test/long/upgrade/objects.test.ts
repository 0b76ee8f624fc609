// Secrets, networks, domains and objects of a new type in a mesh of today's agent and one of release 0.2 (rule O1).
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DEFAULT_PROXY_IMAGE } from '../../../protocol/shared/domains.ts';
import { decode, encode } from '../../../protocol/wire/codec.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, ok, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { OLD_CADDY, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready as hasCaddy } from '../../hosts/public/world.ts';
import { must } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { prepareRelease, shoalOf, startReleasedAgent } from './released.ts';

const ready = hasCaddy.ok ? await prepareRelease() : hasCaddy;
if (!ready.ok) console.warn(`left out: objects in a mesh with a host of release 0.2, because ${ready.why}`);

const [TODAY, RELEASED, THIRD] = [1, 2, 3];

const STACK = `
services:
  web:
    image: shoal/web:test
    stop_grace_period: 1s
    secrets: [key]
    deploy: { mode: global }
secrets: { key: { external: true } }
`;

const WEBHOOK = `import { object, text } from '../../wire/shape.ts';
import { type ObjectType, OPERATORS, PLAIN_NAMES } from '../type.ts';

export const webhook: ObjectType<{ url: string }> = {
  type: 'webhook',
  shape: object({ url: text(2_000) }),
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: OPERATORS,
  wakes: 'nothing',
  isInBackups: true,
  most: 100,
};
`;

/** Makes a copy of the sources that has one more type, added as protocol/README.md says. */
async function treeWithWebhooks(tree: string): Promise<string> {
  for (const name of ['agent', 'cli', 'protocol', 'package.json', 'package-lock.json'])
    cpSync(join(REPO, name), join(tree, name), { recursive: true });
  symlinkSync(join(REPO, 'node_modules'), join(tree, 'node_modules'));
  writeFileSync(join(tree, 'protocol/objects/types/webhook.ts'), WEBHOOK);
  const index = join(tree, 'protocol/objects/index.ts');
  const listed = readFileSync(index, 'utf8').replace('  network,\n', '$&  webhook,\n');
  writeFileSync(index, `import { webhook } from './types/webhook.ts';\n${listed}`);
  await must([join(tree, 'cli/shoal'), '--help'], { timeoutMs: scene.HEAL_MS });
  return tree;
}

describe.skipIf(!ready.ok)('a mesh with a host of release 0.2', () => {
  let bed: Bed;
  let tree: string;

  const shoal = async (index: number, args: string[], input = '') =>
    ok(await bed.exec(index, [index === RELEASED ? shoalOf() : 'shoal', ...args], { input }));
  const api = (index: number) => scene.api(bed.host(index));
  const backupOf = async (index: number) =>
    (await api(index).call('GET /backup', { query: { keys: true } })).data;
  const docker = async (index: number, ...args: string[]) => ok(await dockerAt(bed.host(index), args));
  const onBoth = (look: (index: number) => Promise<unknown>, wanted: unknown) =>
    expect.poll(() => Promise.all([TODAY, RELEASED].map(look)), { interval: 300 }).toEqual([wanted, wanted]);

  beforeAll(async () => {
    bed = await raiseBed({ name: `objects-${process.pid}`, hosts: 3 });
    await prepareImages(bed);
    for (const image of ['caddy:2.11', DEFAULT_PROXY_IMAGE]) await prepareCaddyImage(bed, image, OLD_CADDY);
    tree = await treeWithWebhooks(join(bed.host(TODAY).dir, '..', 'webhooks'));
    await Promise.all([bed.startAgent(TODAY, { tree }), startReleasedAgent(bed, RELEASED)]);
    await shoal(RELEASED, ['init']);
    await shoal(TODAY, ['join', await shoal(RELEASED, ['invite'])]);
  });

  afterAll(() => bed?.down());

  describe.each([
    { side: "today's host", one: TODAY, other: RELEASED },
    { side: 'the host of 0.2', one: RELEASED, other: TODAY },
  ])('of what $side sets, the other changes and removes', ({ one, other }) => {
    it('a secret, which reaches the tasks of both', async () => {
      const inTask = async (index: number) => {
        const [task] = (await running(bed, 'shop_web')).filter(({ host }) => host === index);
        return task && ok(await bed.docker(index, 'exec', task.id, 'cat', '/run/secrets/key'));
      };
      await shoal(one, ['secret', 'set', 'key', '-'], 'first');
      await shoal(one, ['deploy', '--timeout', '120s', '-f', '-', 'shop'], STACK);
      await onBoth(inTask, 'first');
      await shoal(other, ['secret', 'set', 'key', '-'], 'second');
      await onBoth(inTask, 'second');
      await shoal(other, ['rm', 'shop_web']);
      await shoal(other, ['secret', 'rm', 'key']);
      await onBoth((index) => docker(index, 'secret', 'ls', '-q'), '');
    });

    it('a network, and a setting of the mesh', async () => {
      const side = (index: number) =>
        docker(index, 'network', 'inspect', '-f', '{{.Labels.by}}', 'front').catch(() => null);
      for (const maker of [one, other]) {
        await docker(maker, 'network', 'create', '-d', 'overlay', '--label', `by=h${maker}`, 'front');
        await onBoth(side, `h${maker}`);
        await docker(other, 'network', 'rm', 'front');
        await onBoth(side, null);
      }
      const limit = (index: number) =>
        docker(index, 'info', '-f', '{{.Swarm.Cluster.Spec.Orchestration.TaskHistoryRetentionLimit}}');
      for (const [index, value] of [
        [one, '7'],
        [other, '8'],
        [other, '5'],
      ] as const) {
        await docker(index, 'swarm', 'update', '--task-history-limit', value);
        await onBoth(limit, value);
      }
    });

    it('a domain, its settings and its certificate', async () => {
      const isServed = (name: string) => async (index: number) =>
        (await visit(bed.host(index).address, `http://${name}/`).catch(() => null))?.status === 200;
      await shoal(
        one,
        ['deploy', '-f', '-', 'site'],
        'services: {web: {image: "shoal/web:test", stop_grace_period: 1s}}',
      );
      await shoal(one, ['expose', '--detach', 'site_web', 'http://a.test']);
      await onBoth(isServed('a.test'), true);
      await shoal(other, ['expose', '--detach', 'site_web', 'http://b.test']);
      await shoal(other, ['unexpose', 'a.test']);
      await onBoth(isServed('b.test'), true);
      await onBoth(isServed('a.test'), false);
      await shoal(other, ['rm', 'site_web']);

      for (const [index, email] of [
        [one, 'one@a.test'],
        [other, 'other@a.test'],
        [other, ''],
      ] as const) {
        await shoal(index, ['domains', 'set', '--email', email]);
        await onBoth(
          async (at) => (await api(at).call('GET /domain-settings', {})).data.email,
          email || null,
        );
      }

      const keyOn = async (index: number) => {
        const content = (await backupOf(index)).files?.find(({ kind }) => kind === 'certificate')?.content
          ?.content;
        return content && Object(decode(Buffer.from(content, 'base64'))).key.trim();
      };
      for (const index of [one, other]) {
        const [key, chain] = [join(tree, 'key.pem'), join(tree, 'chain.pem')];
        const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=c.test';
        await must([
          'openssl',
          ...request.split(' '),
          '-addext',
          'subjectAltName=DNS:c.test',
          '-keyout',
          key,
          '-out',
          chain,
        ]);
        await shoal(index, ['domains', 'cert', 'c.test', chain, key]);
        await onBoth(keyOn, readFileSync(key, 'utf8').trim());
      }
      await shoal(other, ['domains', 'cert', 'c.test', '--rm']);
      await onBoth(keyOn, undefined);
    });
  });

  it('refuses a DNS zone by the level', async () => {
    const words = ['shoal', 'domains', 'zone', 'add', 'z.test', '--rfc2136', '127.0.0.1:1', '--key', '-'];
    expect(await bed.exec(TODAY, words, { input: 'shoal:c2VjcmV0' })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('shoal host upgrade h2'),
    });
  });

  it('has an object of a new type passed on and ended by the host of 0.2, and restores it from a backup', async () => {
    const put = (index: number, url: string) =>
      api(index).call('POST /objects', {
        body: { type: 'webhook', name: 'chat', content: Buffer.from(encode({ url })).toString('base64') },
      });
    const urlOn = async (index: number) => {
      const content = (await backupOf(index)).objects?.[0]?.content;
      return content && Object(decode(Buffer.from(content, 'base64'))).url;
    };
    const rowsWith = async (word: string) =>
      (await backupOf(RELEASED)).rows.filter((row) => Buffer.from(row, 'base64').includes(word));

    await put(TODAY, 'opensesame');
    const backup = await shoal(TODAY, ['backup', '--keys', '-']);
    const withoutKeys = await shoal(TODAY, ['backup', '-']);
    expect(JSON.parse(withoutKeys).backup.objects).toMatchObject([{ name: 'chat', content: null }]);
    await bed.startAgent(THIRD, { tree });
    await shoal(THIRD, ['join', await shoal(RELEASED, ['invite'])]);
    await expect.poll(() => urlOn(THIRD), { interval: 300 }).toBe('opensesame');
    expect(await rowsWith('opensesame')).toEqual([]);
    const [before] = await rowsWith('webhook');

    await bed.stopAgent(THIRD);
    await put(TODAY, 'changed');
    await expect
      .poll(() => rowsWith('webhook'), { interval: 300 })
      .toEqual([expect.not.stringContaining(before!)]);
    await bed.stopAgent(TODAY);
    await bed.startAgent(THIRD, { tree });
    await expect.poll(() => urlOn(THIRD), { interval: 300 }).toBe('changed');
    expect(await scene.servicesAt(bed.host(RELEASED))).toEqual([]);

    expect(await shoal(THIRD, ['restore', '-'], backup)).toMatch(
      /webhook chat +kept: changed since the backup/,
    );
    expect(await shoal(THIRD, ['restore', '--overwrite', '-'], backup)).toMatch(/webhook chat +restored/);
    expect(await urlOn(THIRD)).toBe('opensesame');
    expect(await shoal(THIRD, ['restore', '-'], withoutKeys)).toMatch(/webhook chat +unchanged/);
    expect(await shoal(RELEASED, ['restore', '-'], backup)).not.toContain('webhook');
  });
});
