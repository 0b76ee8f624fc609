/**
 * The procedures on data. Each says how it begins, and tells from the files whether the data is old or new.
 */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { standbyInfoOf } from '../../../protocol/auction/standby/info.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { isSetAsideName, standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { meshBackupOf, whyBackupsPaused } from '../../../protocol/model/objects/mesh-backup.ts';
import { isStopped } from '../../../protocol/model/services/read.ts';
import { copiesOf } from '../../../protocol/model/volumes/home.ts';
import { boot } from '../../../sim/machine/host.ts';
import type { MeshOptions } from '../../../sim/mesh/mesh.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { carryOut, type Order } from './ask.ts';
import { addContainer, hasVolume } from './fakes/engine.ts';
import { asOfAnotherMesh, type Bed, type Machine, play, pullPlug } from './mesh.ts';
import { DB, FOLDER, ordersIn, ordersOn, type Shop, shopSpec, UPLOADS } from './shop.ts';

/** `halfway`: some of the data is new, and no task runs */
export type Result = 'old' | 'new' | 'halfway';

export interface Story {
  order: Order;
  /** the host that takes the order, and the one that has the data */
  asker: string;
  home: string;
  /** runs after the answer, while the steps still count */
  afterwards?(): Promise<unknown>;
  /** Throws unless the data is whole. `said`: the lines of the answer; null if the asker has died. */
  result(said: string[] | null): Result;
}

export interface Procedure {
  mesh: MeshOptions;
  begin(bed: Bed, shop: Shop): Promise<Story>;
  /**
   * the words of a failure which say that the data is as it was, and those which say that shoal cannot know
   */
  old?: RegExp;
  unknown?: RegExp;
  /** the same order completes what has broken off */
  continues?: boolean;
}

const on = (bed: Bed, name: string): Machine => bed.machines.get(name)!;
const othersOf = (bed: Bed, machine: Machine): string[] =>
  [...bed.machines.keys()].filter((name) => name !== machine.host.name).sort();

/** Returns the host of the only container with this volume. */
function homeOf(shop: Shop, volume = DB): Machine {
  const writers = shop.writers(volume);
  assert.equal(writers.length, 1, `one container runs with ${volume}`);
  return writers[0]!.machine;
}

function expectAllOrders(shop: Shop, volumes = [DB, UPLOADS]): Machine {
  const home = homeOf(shop);
  for (const volume of volumes) assert.equal(ordersOn(home, volume), shop.orders);
  return home;
}

async function deploy(
  bed: Bed,
  shop: Shop,
  labels: Record<string, string> = {},
  files: object[] = [],
  volumes?: string[],
) {
  const body = { stack: 'shop', services: [shopSpec(labels, volumes)], files };
  await carryOut(bed, on(bed, 'h1'), { route: 'POST /deploy', body });
  await play(bed, 10_000, () => shop.orders);
  await play(bed, 500);
  const home = homeOf(shop);
  return { home: home.host.name, others: othersOf(bed, home) };
}

const BACK_UP: Order = { route: 'POST /backups/:name/run', params: { name: 'shop' }, body: { init: true } };

const deployWithBackups = (bed: Bed, shop: Shop, labels = {}) =>
  deploy(
    bed,
    shop,
    { ...labels, [BACKUP_LABEL]: JSON.stringify([{ to: '/b', schedule: '0 0 29 2 *', password: 'key' }]) },
    [{ kind: 'secret', name: 'key', content: btoa('secret') }],
  );

const move: Procedure = {
  mesh: { hosts: 3 },
  old: /^the data stays on its current host:/,
  unknown: /stays on its current host, unless/,
  async begin(bed, shop) {
    const { home, others } = await deploy(bed, shop);
    const [asker = '', to] = others;
    const order: Order = { route: 'POST /volumes/:volume/move', params: { volume: DB }, body: { to } };
    return { asker, home, order, result: () => (expectAllOrders(shop).host.name === home ? 'old' : 'new') };
  },
};

const moveFolder: Procedure = {
  ...move,
  continues: true,
  async begin(bed, shop) {
    const { home, others } = await deploy(bed, shop, {}, [], [DB, FOLDER]);
    const [asker = '', to] = others;
    const before = shop.orders;
    function result(): Result {
      assert(ordersOn(on(bed, home), FOLDER).startsWith(before), 'the source keeps its folder');
      return expectAllOrders(shop, [DB, FOLDER]).host.name === home ? 'old' : 'new';
    }
    const order: Order = { route: 'POST /volumes/:volume/move', params: { volume: FOLDER }, body: { to } };
    return { asker, home, order, result };
  },
};

const failover: Procedure = {
  mesh: { hosts: 2 },
  async begin(bed, shop) {
    const settings = { copies: 1, everyMs: 3_600_000 };
    const labels = standbyLabels({ [DB]: settings, [UPLOADS]: settings });
    const { home: primary, others } = await deploy(bed, shop, labels);
    const [standbyHost = ''] = others;
    const isKept = () =>
      standbyInfoOf(stateOf(on(bed, standbyHost).host), DB)?.copies.some(({ stage }) => stage !== 'first');
    assert(await play(bed, 30_000, isKept));
    shop.sell();
    pullPlug(bed, on(bed, primary));
    const former = shop.orders;
    const { id } = on(bed, primary).host;
    assert(await play(bed, 60_000, () => !liveHosts(stateOf(on(bed, standbyHost).host)).includes(id)));
    const asides = () => readdirSync(on(bed, primary).docker.root).filter(isSetAsideName);
    return {
      asker: standbyHost,
      home: primary,
      order: { route: 'POST /volumes/:volume/use', params: { volume: DB }, body: { host: standbyHost } },
      async afterwards() {
        await play(bed, 60_000, () => shop.writers(DB).length > 0);
        boot(on(bed, primary).host);
        await play(bed, 60_000, () => asides().length === 2 && !hasVolume(on(bed, primary).docker, UPLOADS));
      },
      result() {
        const home = homeOf(shop);
        assert.equal(home.host.name, standbyHost);
        assert.equal(ordersOn(home, DB), ordersOn(home, UPLOADS));
        assert.match(ordersOn(home, DB), /^1 /);
        const aside = asides().map((volume) => ordersOn(on(bed, primary), volume));
        assert.deepEqual(aside, [former, former], 'the former data is set aside');
        return 'new';
      },
    };
  },
};

const backup: Procedure = {
  mesh: { hosts: 2 },
  unknown: /failed, and will be tried again/,
  async begin(bed, shop) {
    const { home, others } = await deployWithBackups(bed, shop);
    const before = shop.orders;
    function result(): 'old' | 'new' {
      expectAllOrders(shop);
      const all = bed.repository.snapshots ?? [];
      const manifests = all.filter(({ tags }) => tags.includes('manifest'));
      for (const { files } of manifests) {
        const { volumes } = JSON.parse(Object.values(files)[0]!) as { volumes: { snapshot: string }[] };
        const saved = volumes.map(({ snapshot }) =>
          ordersIn(all.find(({ id }) => id === snapshot)!.files, snapshot),
        );
        assert.deepEqual(saved, [saved[0], saved[0]], 'both volumes are of one moment');
        assert(saved[0]!.startsWith(before) && shop.orders.startsWith(saved[0]!));
      }
      return manifests.length > 0 ? 'new' : 'old';
    }
    return { asker: others[0]!, home, order: BACK_UP, result };
  },
};

const restore: Procedure = {
  mesh: { hosts: 2 },
  old: /is unchanged/,
  unknown: /may have/,
  async begin(bed, shop) {
    const { home, others } = await deployWithBackups(bed, shop);
    const [asker = ''] = others;
    await carryOut(bed, on(bed, asker), BACK_UP);
    const saved = shop.orders;
    shop.sell();
    const unsaved = shop.orders;
    function result(): 'old' | 'new' {
      assert.equal(ordersOn(homeOf(shop), UPLOADS), shop.orders);
      const orders = ordersOn(homeOf(shop), DB);
      const asides = readdirSync(on(bed, home).docker.root).filter((name) => name.startsWith(`${DB}-aside-`));
      if (orders === shop.orders) {
        assert.deepEqual(asides, []);
        return 'old';
      }
      assert.equal(asides.length, 1, 'the replaced files are set aside');
      assert(ordersOn(on(bed, home), asides[0]!).startsWith(unsaved));
      assert.equal(copiesOf(stateOf(on(bed, home).host), asides[0]!).length, 1, 'the mesh lists them');
      assert(
        orders.startsWith(saved) &&
          !orders.startsWith(unsaved) &&
          shop.orders.endsWith(orders.slice(saved.length)),
      );
      return 'new';
    }
    const order: Order = {
      route: 'POST /volumes/:volume/restore',
      params: { volume: DB },
      body: { overwrite: true },
    };
    return { asker, home, order, result };
  },
};

/** Throws unless both volumes have the saved orders, and none of those that came right after them. */
function expectSaved(shop: Shop, saved: string, unsaved: string): 'new' {
  const orders = ordersOn(homeOf(shop), DB);
  assert.equal(ordersOn(homeOf(shop), UPLOADS), orders, 'both volumes are of one moment');
  assert(orders.startsWith(saved) && !orders.startsWith(unsaved));
  return 'new';
}

const overwrite: Procedure = {
  mesh: { hosts: 2 },
  old: /shop is unchanged/,
  unknown: /may be partly restored/,
  continues: true,
  async begin(bed, shop) {
    const { home, others } = await deployWithBackups(bed, shop);
    const [asker = ''] = others;
    await carryOut(bed, on(bed, asker), BACK_UP);
    const saved = shop.orders;
    await deployWithBackups(bed, shop, { release: 'next' });
    shop.sell();
    const unsaved = shop.orders;
    function result(): Result {
      const [service] = stateOf(on(bed, home).host).services.values();
      const orders = [DB, UPLOADS].map((volume) => ordersOn(on(bed, home), volume));
      if (isStopped(service!) && shop.writers(DB).length === 0) return 'halfway';
      if (!service!.spec.Labels?.['release']) return expectSaved(shop, saved, unsaved);
      assert.deepEqual(orders, [shop.orders, shop.orders], 'the new release has the new data');
      homeOf(shop);
      return 'old';
    }
    const order: Order = {
      route: 'POST /stacks/:stack/restore',
      params: { stack: 'shop' },
      body: { overwrite: true },
    };
    return { asker, home, order, result };
  },
};

const restoreMesh: Procedure = {
  mesh: { hosts: 2 },
  old: /nothing was changed/,
  unknown: /repeat the command/,
  continues: true,
  async begin(bed, shop) {
    const { home, others } = await deploy(bed, shop);
    const [asker = ''] = others;
    const order = (given: Order) => carryOut(bed, on(bed, asker), given);
    const from = {
      to: 's3:s3.test/b',
      password: 'secret',
      credentials: 'AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b',
    };
    await order({ route: 'POST /backups', body: { repository: from } });
    await order({ route: 'POST /backups/:name/run', params: { name: MESH_BACKUP_NAME } });
    const saved = shop.orders;
    shop.sell();
    const unsaved = shop.orders;
    await order({ route: 'DELETE /backups' });
    await order({ route: 'DELETE /services/:service', params: { service: 'shop_app' } });
    await play(bed, 2_000);
    for (const volume of [DB, UPLOADS]) await order({ route: 'DELETE /volumes/:volume', params: { volume } });
    bed.repository.snapshots = asOfAnotherMesh(bed);
    function result(): Result {
      const state = stateOf(on(bed, home).host);
      if (state.services.size > 0) expectSaved(shop, saved, unsaved);
      if (whyBackupsPaused(state, from.to) !== null) return 'halfway';
      assert.equal(meshBackupOf(state) !== null, state.services.size > 0, 'backups resume last');
      return state.services.size > 0 ? 'new' : 'old';
    }
    return { asker, home, order: { route: 'POST /repository/restore', body: { from } }, result };
  },
};

const clone: Procedure = {
  mesh: { hosts: 2, range: parseAddressRange('10.200.0.0/16')! },
  old: /was not created/,
  async begin(bed, shop) {
    const { home, others } = await deploy(bed, shop);
    const before = shop.orders;
    const copies = ['trial_db', 'trial_uploads'];
    function result(said: string[] | null): 'old' | 'new' {
      expectAllOrders(shop);
      const left = copies.filter((volume) => hasVolume(on(bed, home).docker, volume));
      const orders = left.map((volume) => ordersOn(on(bed, home), volume));
      assert(orders.every((one) => one === orders[0] && one.startsWith(before)));
      if (shop.writers(copies[0]!).length > 0) return 'new';
      for (const volume of said ? left : [])
        assert(said?.join().includes(volume), `the answer names ${volume}`);
      return 'old';
    }
    const order: Order = {
      route: 'POST /stacks/:stack/clone',
      params: { stack: 'shop' },
      body: { as: 'trial' },
    };
    return { asker: others[0]!, home, order, result };
  },
};

const replaceCompose: Procedure = {
  mesh: { hosts: 2 },
  old: /runs again|nothing was stopped/,
  unknown: /will finish or undo/,
  async begin(bed, shop) {
    const [name, { docker }] = ['shop-app-1', on(bed, 'h2')];
    const words = { project: 'shop', service: 'app', oneoff: 'False', 'container-number': '1' };
    const labels = Object.fromEntries(
      Object.entries(words).map(([key, word]) => [`com.docker.compose.${key}`, word]),
    );
    const volumes = [DB, UPLOADS].map((volume) => ({ name: volume, mayCreate: true }));
    docker.policies.set(name, 'always');
    addContainer(docker, { name, claim: '', labels, volumes });
    function result(): 'old' | 'new' {
      expectAllOrders(shop);
      const isOld = shop.writers(DB)[0]!.container.seen.name === name;
      assert.equal(docker.policies.get(name), isOld ? 'always' : 'no');
      assert.equal(stateOf(on(bed, 'h1').host).services.size, isOld ? 0 : 1);
      return isOld ? 'old' : 'new';
    }
    const body = { stack: 'shop', services: [shopSpec()], monitorMs: 500 };
    return { asker: 'h1', home: 'h2', order: { route: 'POST /deploy/replace-compose', body }, result };
  },
};

export const PROCEDURES = {
  move,
  'move-folder': moveFolder,
  takeover: failover,
  backup,
  restore,
  overwrite,
  'restore-mesh': restoreMesh,
  clone,
  'replace-compose': replaceCompose,
};
