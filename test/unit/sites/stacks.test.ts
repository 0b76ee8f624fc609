/** A stack runs at its site, and stays with its data (rules C61 to C63, F11). */

import { describe, expect, it } from 'vitest';
import { keepsSpareImage } from '../../../protocol/auction/images/copies.ts';
import { chooseRestoreHost } from '../../../protocol/auction/placement/lost-data.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { HOST_SITE_LABEL, REBALANCE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { bestMoveTarget } from '../../../protocol/control/commands/volumes/move.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { volumeHome } from '../../../protocol/model/volumes/home.ts';
import { standbyPlan, standbysOf } from '../../../protocol/model/volumes/standbys.ts';
import { planRecovery } from '../../../protocol/views/backups/recovery.ts';
import { placementInfo } from '../../../protocol/views/queries/why.ts';
import { listRisks } from '../../../protocol/views/risks/index.ts';
import { boot, cutPower } from '../../../sim/machine/host.ts';
import { commandOk, heal, type Mesh, runFor, runUntilTrue, split, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { ofKind, told } from '../mesh/findings.ts';
import { atRest, hostOf, runningOn, starts } from '../mesh/scenario.ts';
import { FENCED, writerNames } from '../standby/story.ts';
import { ask } from '../whatif/compare.ts';
import { app, at, deployShop, hostsOf, pinned, placed, RETURN_MS, stored, twoSites } from './two-sites.ts';

const first = (mesh: Mesh) => stateOf(hostOf(mesh, 1));
const why = (mesh: Mesh, name: string) =>
  placementInfo(first(mesh), serviceNamed(first(mesh), `shop_${name}`)!, '1')[0]!;
const fixes = (mesh: Mesh) =>
  listRisks(first(mesh)).flatMap(({ kind, fix }) => (kind === 'split-stack' ? fix : []));
const standbyHostsOf = ({ hosts }: Mesh) =>
  hosts.flatMap(({ name, engine }) => (engine.standbys.has('db') ? name : []));

function runsOn(mesh: Mesh, limitMs: number, name: string, hosts: string): void {
  runUntilTrue(
    mesh,
    limitMs,
    () => hostsOf(mesh, name) === hosts,
    () => `${name} runs on ${hostsOf(mesh, name)}`,
  );
}

describe('a stack without data', () => {
  it('runs on the rented side while home has no power, and returns once home has stayed up', () => {
    const mesh = twoSites(1, 1);
    const nas = hostOf(mesh, 2);
    deployShop(mesh, at('home', app('web', 2), app('cron')));
    expect(hostsOf(mesh, 'web', 'cron')).toBe('h2 h2 h2');
    expect(why(mesh, 'web').refused).toMatchObject([{ host: 'h1', reason: 'its stack runs at site home' }]);
    for (let outage = 0; outage < 2; outage++) {
      cutPower(nas);
      runFor(mesh, 15_000);
      expect([hostsOf(mesh, 'web', 'cron'), fixes(mesh)]).toEqual(['h1 h1 h1', []]);
      boot(nas);
      runFor(mesh, RETURN_MS - 5_000);
      expect([hostsOf(mesh, 'web', 'cron'), fixes(mesh)]).toEqual(['h1 h1 h1', []]);
    }
    expect(why(mesh, 'web').message).toContain('it moves there once');
    runUntilTrue(
      mesh,
      30_000,
      () => {
        expect(hostsOf(mesh, 'web').split(' ').length).toBeGreaterThanOrEqual(2);
        return hostsOf(mesh, 'web', 'cron') === 'h2 h2 h2';
      },
      () => 'all tasks return',
    );
    atRest(mesh, 10_000);
  });

  it('runs on both sides while the line is down, and ends at home', () => {
    const mesh = twoSites(1, 1);
    deployShop(mesh, at('home', app('web')));
    split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2)]);
    runsOn(mesh, 15_000, 'web', 'h1 h2');
    heal(mesh);
    runsOn(mesh, RETURN_MS + 30_000, 'web', 'h2');
  });

  it('keeps the containers that are at the site when it gets the setting', () => {
    const mesh = twoSites(1, 1);
    deployShop(mesh, [app('web', 4)]);
    expect(hostsOf(mesh, 'web')).toBe('h1 h1 h2 h2');
    const kept = runningOn(hostOf(mesh, 2));
    deployShop(mesh, at('home', app('web', 4)));
    runsOn(mesh, 20_000, 'web', 'h2 h2 h2 h2');
    expect(runningOn(hostOf(mesh, 2))).toEqual(expect.arrayContaining(kept));
    expect(starts(mesh)).toBe(6);
  });

  it('yields to constraints, limits, a spread over sites and `rebalance: false`', () => {
    const mesh = twoSites(1, 1);
    const still = { ...app('still', 2), Labels: { [REBALANCE_LABEL]: 'false' } };
    deployShop(mesh, [still]);
    const Preferences = [{ Spread: { SpreadDescriptor: 'node.labels.shoal.site' } }];
    const others = [
      pinned(app('edge'), 'h1'),
      placed(app('few', 2), { MaxReplicas: 1 }),
      placed(app('wide', 2), { Preferences }),
    ];
    expect(deployShop(mesh, at('home', still, ...others))).toMatch(
      ofKind('other-site', 'from h1', 'site home'),
    );
    expect(['edge', 'few', 'wide', 'still'].map((name) => hostsOf(mesh, name))).toEqual([
      'h1',
      'h1 h2',
      'h1 h2',
      'h1 h2',
    ]);
    expect([starts(mesh), fixes(mesh)]).toEqual([7, ['shoal why shop_still']]);
  });

  it('does not move to a site whose containers are out of reach', () => {
    const mesh = twoSites(1, 1);
    deployShop(mesh, [app('web', 2)]);
    hostOf(mesh, 1).net.lost.push(hostOf(mesh, 2).net.block!);
    deployShop(mesh, at('home', app('web', 2)));
    expect(hostsOf(mesh, 'web')).toBe('h1 h2');
  });

  it('has its built images on the rented side too', () => {
    const rented = first(twoSites(1, 3));
    expect([...'abcdefgh'].filter((image) => !keepsSpareImage(rented, image))).toEqual([]);
  });

  it('is refused with a site that no host has', () => {
    expect(() => deployShop(twoSites(1, 1), at('hoem', app('web')))).toThrow(/'hoem'.*\(home\)/);
  });

  it('is placed by whatif as after the loss of a host or of the site', () => {
    const mesh = twoSites(1, 2);
    deployShop(mesh, at('home', app('web', 2)));
    const lose = (name: string) => ask(hostOf(mesh, 1), { lose: [name] }).cases[0];
    expect(lose('h2')).toMatchObject({ tasks: [{ to: 'h3' }] });
    expect(lose('site:home')).toMatchObject({ lose: ['h2', 'h3'], tasks: [{ to: 'h1' }, { to: 'h1' }] });
    expect(() => lose('site:hom')).toThrow('no such site: hom; did you mean home?');
    expect(() => lose('home')).toThrow('did you mean site:home?');
  });
});

describe('new data', () => {
  it.each([
    ['on the hosts without a site', stored('db'), 'h1 h1 h1 h1'],
    ['where one service must run', pinned(stored('db'), 'h2'), 'h2 h2 h2 h2'],
  ])('begins with its whole stack %s', (_, db, hosts) => {
    const mesh = twoSites(1, 1);
    deployShop(mesh, [app('web', 2), stored('cache'), db]);
    expect([hostsOf(mesh, 'web', 'cache', 'db'), starts(mesh), fixes(mesh)]).toEqual([hosts, 4, []]);
  });

  it('spreads the members of a cluster if its stack names no site', () => {
    const mesh = twoSites(1, 2);
    const db = withStandbys('shop_db', ['db'], null, { replicas: 3, image: 'db:1' });
    db.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'db{{.Task.Slot}}', Target: '/db' }];
    deployShop(mesh, [db]);
    expect([hostsOf(mesh, 'db'), fixes(mesh)]).toEqual(['h1 h2 h3', []]);
  });

  it("goes to a worker's site only once an operator has confirmed that site", () => {
    const mesh = twoSites(1, 1, ['h2']);
    expect(() => deployShop(mesh, at('home', stored('db')))).toThrow('shoal host label h2 shoal.site=home');
    commandOk(mesh, hostOf(mesh, 1), {
      command: 'setHostLabels',
      host: 'h2',
      set: { [HOST_SITE_LABEL]: 'home' },
      remove: [],
    });
    deployShop(mesh, at('home', stored('db')));
    expect(hostsOf(mesh, 'db')).toBe('h2');
  });

  it('is restored without its site, with a warning and a risk', () => {
    const mesh = twoSites(1, 0);
    const services = at('home', stored('db'));
    const { result } = commandOk(mesh, hostOf(mesh, 1), {
      command: 'deploy',
      stack: null,
      services,
      exact: true,
    });
    expect(told(result)).toMatch(ofKind('unknown-site', 'home'));
    expect(fixes(mesh)).toEqual(['shoal host add USER@HOST --site home']);
  });

  it('waits for the named site, also beside a service with data that must run elsewhere', () => {
    const mesh = twoSites(1, 1);
    cutPower(hostOf(mesh, 2));
    runFor(mesh, 15_000);
    const notes = deployShop(mesh, at('home', pinned(stored('edge'), 'h1'), app('web'), stored('db')));
    runFor(mesh, 20_000);
    expect(notes).toMatch(ofKind('other-site', 'site home', 'wait'));
    expect([hostsOf(mesh, 'edge', 'web'), hostsOf(mesh, 'db')]).toEqual(['h1 h1', '']);
    expect(why(mesh, 'db').message).toContain('waiting for a host at site home');
    boot(hostOf(mesh, 2));
    runsOn(mesh, 20_000, 'db', 'h2');
    runsOn(mesh, 20_000, 'web', 'h2');
  });

  it('waits for a site that has only just failed, until a deploy drops the setting', () => {
    const mesh = twoSites(1, 1);
    cutPower(hostOf(mesh, 2));
    deployShop(mesh, at('home', stored('db')));
    runFor(mesh, 20_000);
    expect(hostsOf(mesh, 'db')).toBe('');
    deployShop(mesh, [stored('db')]);
    expect(hostsOf(mesh, 'db')).toBe('h1');
  });

  it.each([
    ['volume', 'old'],
    ['bind', '/srv/old'],
  ])('joins a %s that a host of another site has already', (Type, Source) => {
    const mesh = twoSites(1, 1);
    const { id } = hostOf(mesh, 1);
    const Mounts = [{ Type, Source, Target: '/data' }];
    const old: ServiceSpec = { ...app('old'), TaskTemplate: { ContainerSpec: { Image: 'old:1', Mounts } } };
    const services = at('home', stored('db'), old);
    const volumes = { found: { [Source]: [id] }, silent: [] };
    const { result } = commandOk(mesh, hostOf(mesh, 1), {
      command: 'deploy',
      stack: 'shop',
      services,
      volumes,
    });
    expect(told(result)).toMatch(ofKind('other-site', 'data', 'site home'));
    expect([volumeHome(first(mesh), Source), volumeHome(first(mesh), 'db')]).toEqual([id, id]);
  });
});

describe('a stack with data', () => {
  it('stays with its database after a failover, although home returns with another volume', () => {
    const mesh = twoSites(1, 1);
    deployShop(mesh, at('home', app('web', 2), stored('cache'), stored('db', 1)));
    runFor(mesh, 10_000);
    expect(hostsOf(mesh, 'web', 'db')).toBe('h2 h2 h2');
    cutPower(hostOf(mesh, 2));
    runFor(mesh, 15_000);
    commandOk(mesh, hostOf(mesh, 1), { command: 'takeOver', volume: 'db', host: 'h1' });
    runsOn(mesh, 15_000, 'db', 'h1');
    expect(fixes(mesh)).toEqual([]);
    boot(hostOf(mesh, 2));
    runFor(mesh, RETURN_MS + 20_000);
    expect([hostsOf(mesh, 'web', 'db'), fixes(mesh)]).toEqual(['h1 h1 h1', ['shoal volume move db --to h2']]);
  });

  it('does not leave its data for a new setting, and says how to move it', () => {
    const mesh = twoSites(1, 1);
    deployShop(mesh, [app('web'), stored('db')]);
    expect(deployShop(mesh, at('home', app('web'), stored('db')))).toContain(
      '`shoal volume move db --to h2`',
    );
    expect([hostsOf(mesh, 'web', 'db'), starts(mesh)]).toEqual(['h1 h1', 2]);
  });

  it('is drained to a host of its own site', () => {
    const mesh = twoSites(1, 2);
    deployShop(mesh, at('home', app('web', 4), stored('db')));
    const [primary, other] = hostsOf(mesh, 'db') === 'h2' ? [2, 3] : [3, 2];
    expect(bestMoveTarget(stateOf(hostOf(mesh, primary)), 'db')).toBe(hostOf(mesh, other).id);
  });

  it('gets a lost volume back at its own site', () => {
    const mesh = twoSites(1, 1);
    commandOk(mesh, hostOf(mesh, 1), { command: 'loseVolume', volume: 'db', hostName: 'former' });
    deployShop(mesh, at('home', stored('cache'), stored('db')));
    expect(chooseRestoreHost(first(mesh), 'db')).toBe(hostOf(mesh, 2).id);
  });

  it('is recovered from a backup at its own site', () => {
    const mesh = twoSites(1, 2);
    deployShop(mesh, at('home', stored('db')));
    const [lost, other] = hostsOf(mesh, 'db') === 'h2' ? [2, 3] : [3, 2];
    cutPower(hostOf(mesh, lost));
    runFor(mesh, 60_000);
    const sources = [1, other].map((n) => ({ kind: 'backup' as const, host: hostOf(mesh, n).id, until: 1 }));
    const { groups } = planRecovery(first(mesh), 'shop', new Map([['db', sources]]));
    expect(groups).toMatchObject([[{ host: hostOf(mesh, other).id }]]);
  });

  it('has its standby at another site whenever a host is there', () => {
    const mesh = twoSites(1, 2);
    deployShop(mesh, at('home', stored('db', 1)));
    expect(standbyHostsOf(mesh)).toEqual(['h1']);
    cutPower(hostOf(mesh, 1));
    runFor(mesh, 80_000);
    expect(standbyHostsOf(mesh)).toHaveLength(2);
    boot(hostOf(mesh, 1));
    const primary = stateOf(hostOf(mesh, hostsOf(mesh, 'db') === 'h2' ? 2 : 3));
    for (let ms = 0; ms < 30_000; ms += 100) {
      runFor(mesh, 100);
      const current = standbysOf(primary, 'db').flatMap(({ host, isCurrent }) => (isCurrent ? host : []));
      expect(standbyPlan(primary, 'db')?.keepers.some((host) => current.includes(host))).toBe(true);
    }
    expect(standbyHostsOf(mesh)).toEqual(['h1']);
  });
});

it('a fenced database keeps running when it loses a site with half of the hosts', () => {
  const mesh = twoSites(2, 2);
  deployShop(mesh, [withStandbys('shop_db', ['db'], FENCED, { image: 'db:1' })]);
  runFor(mesh, 10_000);
  split(mesh, mesh.hosts.slice(0, 2), mesh.hosts.slice(2));
  runFor(mesh, 25_000);
  expect([...writerNames(mesh), ...standbyHostsOf(mesh)].sort()).toEqual(['h1', 'h2']);
});
