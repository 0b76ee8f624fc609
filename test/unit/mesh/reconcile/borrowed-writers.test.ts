/** A volume of `volumes_from` has one database server, like a service's own volume (rules D9, D16). */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import {
  ALLOW_OTHER_WRITERS_LABEL,
  JOINED_SERVICES_LABEL,
} from '../../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { DATABASE, mounting } from '../control/system-folders.ts';
import { ofKind } from '../findings.ts';
import { deploying, usersMesh } from '../users.ts';

function borrowing(name: string, from = 'shop_data', settings = {}, mounts: string[] = []): ServiceSpec {
  const spec = mounting(name, mounts, { image: 'db:1', ...settings });
  spec.TaskTemplate.ContainerSpec.Labels = { [JOINED_SERVICES_LABEL]: `volumes=${from}` };
  return spec;
}

const lending = (mounts: string[], replicas = 1, image = 'holder:1') =>
  mounting('shop_data', mounts, { image, replicas });

const LENDERS: [string, ServiceSpec][] = [
  ['a named volume', lending([`files:${DATABASE}`])],
  ['a folder', lending([`/srv/db:${DATABASE}`])],
  ["a volume of the lender's image", lending([], 1, 'declares:1')],
];

/** A database takes 8 s to end. */
function shop(...services: ServiceSpec[]) {
  const users = usersMesh(1, {
    image: (name) =>
      name.startsWith('db') ? { stopMs: 8_000 } : name === 'declares:1' ? { volumes: [DATABASE] } : {},
  });
  const { mesh, tell } = users;
  const servers = (): string[] =>
    running(mesh.hosts[0]!.engine).flatMap(({ name }) =>
      name.startsWith('shop_data.') ? [] : name.split('.')[0]!,
    );
  /** Returns the most servers that have run at once after the commands. */
  function mostAfter(...commands: Command[]): number {
    for (const command of commands) expect(tell(command)).toBe('');
    const counts = Array.from({ length: 100 }, () => {
      runFor(mesh, 250);
      return servers().length;
    });
    return Math.max(...counts);
  }
  mostAfter(deploying('shop', services));
  return { ...users, servers, mostAfter };
}

const scaling = (service: string, replicas: number): Command => ({ command: 'scale', service, replicas });

describe.each(LENDERS)('a database that borrows %s', (_, lender) => {
  const db = borrowing('shop_db');

  it('has one server through updates of itself and of the lender', () => {
    const { mostAfter, servers } = shop(lender, db);
    expect(mostAfter({ command: 'update', service: 'shop_db', change: { image: 'db:2' } })).toBe(1);
    expect(mostAfter({ command: 'update', service: 'shop_data', change: { envAdd: ['A=1'] } })).toBe(1);
    expect(servers()).toEqual(['shop_db']);
  });

  it('starts under a new name only when the former container has ended', () => {
    const { mostAfter, servers } = shop(lender, db);
    expect(mostAfter(deploying('shop', [lender, borrowing('shop_sql')], { prune: true }))).toBe(1);
    expect(servers()).toEqual(['shop_sql']);
  });

  it('waits for a service that has left the file, until the file has both', () => {
    const { mostAfter } = shop(lender, db);
    expect(mostAfter(deploying('shop', [lender, borrowing('shop_sql')]))).toBe(1);
    expect(mostAfter(deploying('shop', [lender, db, borrowing('shop_sql')]))).toBe(2);
  });

  it('gets no second replica', () => {
    expect(shop(lender, db).tell(scaling('shop_db', 2))).toMatch(ofKind('shared-volume', 'shop_data'));
  });
});

describe('several replicas', () => {
  const two = { replicas: 2 };
  const lender = lending([`files:${DATABASE}`]);
  const ownVolumes = lending([`files{{.Task.Slot}}:${DATABASE}`], 2);

  it.each<[string, ServiceSpec[]]>([
    ['borrow other files', [lending(['files:/var/www']), borrowing('shop_db', 'shop_data', two)]],
    ['only read a database', [lender, borrowing('shop_db', 'shop_data:ro', two)]],
    [
      'hide it by a mount',
      [lender, borrowing('shop_db', 'shop_data', two, [`own{{.Task.Slot}}:${DATABASE}`])],
    ],
    ['each borrow another volume', [ownVolumes, borrowing('shop_db', 'shop_data', two)]],
    ['each have another folder', [mounting('shop_db', [`/srv/{{.Task.Slot}}:${DATABASE}`], two)]],
    [
      'allow other writers',
      [
        lender,
        borrowing('shop_db', 'shop_data', { ...two, Labels: { [ALLOW_OTHER_WRITERS_LABEL]: 'true' } }),
      ],
    ],
  ])('run if they %s', (_, services) => {
    expect(shop(...services).servers()).toEqual(['shop_db', 'shop_db']);
  });

  it('keep their lender from being scaled down', () => {
    const { tell } = shop(ownVolumes, borrowing('shop_db', 'shop_data', two));
    expect(tell(scaling('shop_data', 1))).toMatch(ofKind('shared-volume', 'shop_db'));
  });

  it.each<[string, ServiceSpec[]]>([
    ['through two lenders', [lender, borrowing('shop_between'), borrowing('shop_db', 'shop_between', two)]],
    ['in a folder that they mount', [mounting('shop_db', [`/srv/db:${DATABASE}`], two)]],
  ])('are refused one database %s', (_, services) => {
    expect(usersMesh(1).tell(deploying('shop', services))).toMatch(ofKind('shared-volume', 'shop_db'));
  });
});
