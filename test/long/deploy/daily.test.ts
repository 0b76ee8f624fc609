// A day with a mesh of three real hosts: deploying, changing, asking for names, and every command on every
// host.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, type Host, ok, until } from '../../hosts/bed.ts';
import { happeningsOf, running } from '../../hosts/containers.ts';
import { ask } from '../../hosts/names.ts';
import { namesFrom, placed } from '../../hosts/reach.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { startTraffic, startTrafficInside } from '../../hosts/traffic.ts';

const ready = available();

const SHOP = (colour: string) => `
services:
  web:
    image: shoal/web:test
    environment: { COLOUR: ${colour} }
    ports: [{ target: 80, published: 80, mode: host }]
    deploy: { replicas: 2 }
  api:
    image: shoal/web:test
    ports: [{ target: 80, mode: host }]
    deploy: { replicas: 2 }
`;
const OPS = `
services:
  watch:
    image: shoal/busybox:test
    deploy: { mode: global, placement: { constraints: [node.hostname != h3] } }
`;
const web = scene.served('shop', 'web', 2);
const shopApi = scene.served('shop', 'api', 2);

describe.skipIf(!ready.ok)('a mesh of three hosts', () => {
  let bed: Bed;
  const host = (index: number): Host => bed.host(index);

  /** The tests that remove or stop something begin with this. All others leave both stacks served. */
  async function begin(): Promise<void> {
    await restore(bed, { shop: SHOP('red'), ops: OPS });
    await bothServed(bed);
  }

  beforeAll(async () => {
    bed = await scene.mesh('e2e-daily', 3);
    await begin();
  });

  afterAll(() => bed?.down());

  describe('deploying', () => {
    it('changes nothing for the same file, whichever host gets it', async () => {
      const before = await bothServed(bed);
      const versions = await versionsAt(host(1));
      const { data } = JSON.parse(await scene.deploy(bed, 2, 'shop', SHOP('red'), '--json'));
      expect(data).toMatchObject([{ result: 'unchanged' }, { result: 'unchanged' }]);
      expect(await bothServed(bed)).toEqual(before);
      expect(await versionsAt(host(1))).toEqual(versions);
    });

    it('replaces only what changed, one task at a time, the new container first', async () => {
      const before = await bothServed(bed);
      const since = Date.now();
      const traffic = startTraffic(host(1), 'web.shop');
      const [api] = await running(bed, 'shop_api');
      const inside = startTrafficInside(bed, api!, 'web');
      const crowd = watchTasks(host(3), 'shop_web');
      await scene.deploy(bed, 3, 'shop', SHOP('blue'));
      const after = scene.idsOf(await scene.untilSettled(bed, web));
      await traffic.stop();
      expect(await inside.stop()).toEqual([expect.stringMatching(/^\d{2,} asked$/)]);
      const most = await crowd.stop();

      expect(after.filter((id) => before.web.includes(id))).toEqual([]);
      expect(scene.idsOf(await scene.untilSettled(bed, shopApi))).toEqual(before.api);
      expect(traffic.fewest).toBe(2);
      expect(traffic.unanswered).toEqual([]);
      expect(most).toBeLessThanOrEqual(3);
      // Two old and two new ones, so none was started for nothing.
      expect(traffic.containers.size).toBe(4);
      expect(await startsOf(bed, 'shop_web.', since)).toBe(2);
    });

    it('runs a global service once on every host that meets its constraints', async () => {
      const hosts = await until('watch runs on two hosts', scene.HEAL_MS, async () => {
        const found = await running(bed, 'ops_watch');
        return found.length === 2 && found.map((one) => one.host).toSorted();
      });
      expect(hosts).toEqual([1, 2]);
      for (const { task, host: at } of await running(bed, 'ops_watch')) expect(task).toBe(`ops_watch.h${at}`);
    });
  });

  describe('names', () => {
    const inside = async (index: number, ...argv: string[]) => {
      const [container] = (await running(bed, 'shop_api')).filter((one) => one.host === index);
      return bed.docker(index, 'exec', container?.id ?? `none on h${index}`, ...argv);
    };
    const clientHost = async (): Promise<number> => {
      const taken = (await running(bed, 'shop_web')).map((one) => one.host);
      const apis = (await running(bed, 'shop_api')).map((one) => one.host);
      return apis.find((index) => !taken.includes(index)) ?? apis[0] ?? 0;
    };

    it('lead from a container to a service on other hosts, by its plain name', async () => {
      const index = await clientHost();
      const found = await running(bed, 'shop_web');
      const own = await Promise.all(found.map(async (one) => (await placed(bed, one)).address));
      expect(new Set(own).size).toBe(2);
      for (const name of ['tasks.web.shop.shoal.internal', 'tasks.web']) {
        const answer = ok(await inside(index, 'nslookup', name));
        for (const address of own) expect(answer).toContain(address);
      }
      expect(ok(await inside(index, 'timeout', '3', 'wget', '-qO-', 'http://web/'))).toBe('shoal web');
    });

    it('are found by programs of either C library, short or long', async () => {
      const [api] = await running(bed, 'shop_api');
      const names = (name: string) => namesFrom(bed, api!, name);
      const webs = await names('web.shop.shoal.internal');
      expect(webs).toHaveLength(2);
      for (const name of ['web', 'shop_web', 'web.shop']) expect(await names(name)).toEqual(webs);
      expect(await names('tasks.web')).toContain((await names('1.web'))[0]);
      expect(await names('h3.hosts')).toEqual([host(3).address]);
      expect(await names('nosuch.shop.shoal.internal')).toEqual([]);
    });

    it('that are missing differ from names without such a record', async () => {
      const [missing, empty, soa] = await Promise.all([
        ask(host(2), 'nosuch.shop.shoal.internal', 'A'),
        ask(host(2), 'web.shop.shoal.internal', 'AAAA'),
        ask(host(2), 'shoal.internal', 'SOA'),
      ]);
      expect(missing).toMatchObject({ status: 'NXDOMAIN', answers: [] });
      expect(empty).toMatchObject({ status: 'NOERROR', answers: [] });
      expect(soa).toMatchObject({ status: 'NOERROR' });
      expect(soa?.answers).toHaveLength(1);
      const dug = ok(await bed.exec(3, ['dig', '+tcp', `@${host(2).address}`, 'nosuch.shop.shoal.internal']));
      expect(dug).toContain('status: NXDOMAIN');
      expect(dug).toContain('SOA');
    });

    it('of hosts and tasks are answered by every host', async () => {
      for (const each of bed.hosts()) {
        expect((await ask(each, 'h3.hosts.shoal.internal', 'A'))?.answers).toEqual([host(3).address]);
        const task = (await running(bed, 'shop_web')).find((one) => one.task === 'shop_web.2');
        expect((await ask(each, '2.web.shop.shoal.internal', 'A'))?.answers).toEqual([
          host(task?.host ?? 0).address,
        ]);
      }
    });

    it('of others fail when the other resolver is dead, and do not delay ours', async () => {
      const index = await clientHost();
      const elsewhere = bed.exec(index, ['dig', '+tries=1', '+time=8', '@169.254.20.10', 'www.example.org']);
      const meanwhile: string[][] = [];
      let over = false;
      void elsewhere.then(() => {
        over = true;
      });
      await until('www.example.org is answered, if only by a failure', scene.HEAL_MS, async () => {
        const own = await ask(host(index), 'web.shop.shoal.internal', 'A');
        if (!over) meanwhile.push(own?.answers ?? []);
        return over;
      });
      expect((await elsewhere).stdout).toMatch(/status: (SERVFAIL|NOERROR|NXDOMAIN|REFUSED)/);
      expect(new Set(meanwhile.map(({ length }) => length))).toEqual(new Set([2]));
    });
  });

  describe('commands', () => {
    const READS = [
      ['hosts'],
      ['host', 'inspect', 'h3'],
      ['services'],
      ['stacks'],
      ['ps'],
      ['ps', '-a', 'shop_web'],
      ['inspect', 'shop_web'],
      ['inspect', 'shop_web.1'],
      ['inspect', 'h2'],
      ['why', 'shop_web.2'],
      ['why', 'shop_api'],
      ['dns', 'web.shop.shoal.internal'],
      ['dns', '_80._tcp.web.shop.shoal.internal', '--type', 'SRV'],
    ];

    it('answer on every host, as text and as JSON', async () => {
      for (const each of bed.hosts()) {
        for (const words of READS) {
          const what = `${each.name}: shoal ${words.join(' ')}`;
          const said = await scene.cli(each, ...words);
          expect(said, what).toMatchObject({ code: 0, err: '' });
          expect(said.out, what).not.toBe('');
          const json = JSON.parse((await scene.cli(each, ...words, '--json')).out);
          expect(json.freshness, what).toMatchObject({ host: each.name, silent: [], warnings: [] });
        }
      }
    });

    it('explain where each task runs', async () => {
      for (const each of bed.hosts()) {
        const [info] = JSON.parse((await scene.cli(each, 'why', 'shop_web.1', '--json')).out).data;
        expect(info).toMatchObject({ task: 'shop_web.1', state: 'running' });
        expect(info.bids.filter((one: { won: boolean }) => one.won)).toMatchObject([{ host: info.holder }]);
        expect(info.loads.length).toBeGreaterThan(0);
      }
      const { data } = JSON.parse((await scene.cli(host(1), 'why', 'ops_watch.h2', '--json')).out);
      expect(data).toMatchObject([{ task: 'ops_watch.h2', state: 'running', holder: 'h2' }]);
    });

    it('show the logs of tasks on other hosts', async () => {
      const compose = `
services:
  talk:
    image: shoal/busybox:test
    command: [sh, -c, 'echo I am on $$(cat /etc/hostname); echo and worried >&2; exec /wait']
    deploy: { replicas: 3 }
`;
      await scene.deploy(bed, 1, 'talks', compose);
      const talkers = (await running(bed, 'talks_talk')).map(({ id }) => id.slice(0, 12));
      expect(talkers).toHaveLength(3);
      for (const each of bed.hosts()) {
        const { out, err, code } = await scene.cli(each, 'logs', 'talks_talk');
        expect(code).toBe(0);
        for (const id of talkers) expect(out).toContain(`I am on ${id}`);
        expect(err.match(/and worried/g)).toHaveLength(3);
      }
    });

    it('change things on whichever host gets them', async () => {
      await begin();
      // Scale down only once: tasks that stop are drained first, which takes seconds.
      for (const [at, replicas] of [3, 4, 2].entries()) {
        const each = host(at + 1);
        expect(await scene.cli(each, 'scale', '-d', `shop_api=${replicas}`)).toMatchObject({ code: 0 });
        await scene.untilSettled(bed, scene.served('shop', 'api', replicas));
      }
      expect(await scene.cli(host(3), 'rm', 'shop_api')).toMatchObject({ code: 0 });
      await until('nothing of shop_api is left', scene.HEAL_MS, async () => {
        const containers = await running(bed, 'shop_api');
        const listed = await Promise.all(bed.hosts().map(scene.servicesAt));
        return containers.length === 0 && listed.flat().every(({ name }) => name !== 'shop_api');
      });
    });

    it('drain a host without a gap in service, and take it back', async () => {
      await begin();
      const before = await scene.untilSettled(bed, shopApi);
      const drained = before[0]?.host ?? 0;
      const traffic = startTraffic(host(drained), 'api.shop');
      expect(await scene.cli(host(2), 'host', 'drain', '-d', `h${drained}`)).toMatchObject({ code: 0 });
      const took = await scene.timed(() =>
        until(`h${drained} is empty`, scene.HEAL_MS, async () => {
          const left = [...(await running(bed, 'shop_api')), ...(await running(bed, 'shop_web'))];
          return left.every((one) => one.host !== drained);
        }),
      );
      scene.measured('drain until the host is empty', took);
      await scene.untilSettled(bed, shopApi);
      await traffic.stop();
      expect(traffic.unanswered).toEqual([]);
      expect(traffic.fewest).toBe(2);
      expect(await scene.cli(host(3), 'host', 'activate', `h${drained}`)).toMatchObject({ code: 0 });
      await scene.untilSettled(bed, web);
    });

    it('never hang on a dead host, and name it', async () => {
      await begin();
      const dead = (await scene.untilSettled(bed, shopApi))[0]?.host ?? 0;
      const lost = host(dead);
      const others = bed.hosts().filter((each) => each !== lost && each.index !== dead);
      await bed.kill(dead);
      const [asked] = others;
      for (const words of [...READS, ['logs', 'shop_api'], ['scale', '-d', 'shop_api=2']])
        expect(await scene.cli(asked!, ...words), words.join(' ')).toMatchObject({ code: 0 });
      await until(`every host knows that ${lost.name} is gone`, scene.HEAL_MS, async () => {
        const views = await Promise.all(others.map(scene.hostsAt));
        return views.every((view) =>
          view.some(({ name, state }) => name === lost.name && state === 'failed'),
        );
      });
      for (const each of others) {
        for (const words of READS) {
          const what = `${each.name}: shoal ${words.join(' ')}`;
          const { freshness } = JSON.parse((await scene.cli(each, ...words, '--json')).out);
          expect(freshness.silent, what).toEqual([lost.name]);
        }
      }
      await scene.untilServed(bed, shopApi);
    });
  });
});

async function bothServed(bed: Bed): Promise<{ web: string[]; api: string[] }> {
  return {
    web: scene.idsOf(await scene.untilSettled(bed, web)),
    api: scene.idsOf(await scene.untilSettled(bed, shopApi)),
  };
}

async function versionsAt(host: Host): Promise<[string, number][]> {
  return (await scene.servicesAt(host)).map(({ name, version }) => [name, version]);
}

/** Counts the most tasks of a service that were listed at one moment. */
function watchTasks(host: Host, service: string): { stop(): Promise<number> } {
  let stopping = false;
  let most = 0;
  const ended = until('', 10 * scene.HEAL_MS, async () => {
    const tasks = (await scene.tasksAt(host)).filter((task) => task.service === service);
    most = Math.max(most, tasks.length);
    return stopping;
  });
  return {
    stop: async () => {
      stopping = true;
      await ended;
      return most;
    },
  };
}

/** Counts the containers that were started for tasks whose name begins with `prefix`. */
async function startsOf(bed: Bed, prefix: string, sinceMs: number): Promise<number> {
  const all = await happeningsOf(bed, sinceMs);
  return all.filter(({ what, task }) => what === 'start' && task.startsWith(prefix)).length;
}
