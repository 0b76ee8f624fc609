/**
 * A restore from a scheduled backup fills only volumes without data, on hosts where their tasks can run
 * (rule G7).
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import {
  planVolumeRestore,
  type RestoreFindings,
} from '../../../../protocol/control/commands/volumes/refill.ts';
import { bestStandby } from '../../../../protocol/model/volumes/standbys.ts';
import { listVolumes } from '../../../../protocol/views/queries/volumes.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { enter } from '../../../../sim/machine/process.ts';
import {
  command,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { withFindings } from '../../../../sim/workload/search.ts';
import { withStandbys } from '../../../../sim/workload/standbys.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const writer = (name: string, volumes: string[], Constraints: string[] = [], replicas = 1): ServiceSpec =>
  serviceSpec(name, replicas, {
    EndpointSpec: {},
    TaskTemplate: {
      ContainerSpec: {
        Image: 'db:1',
        Mounts: volumes.map((Source) => ({ Type: 'volume', Source, Target: `/${Source}` })),
      },
      Placement: { Constraints },
    },
  });

/** `saved`: the former host of each volume. Returns the decisions as words. */
function planned(
  mesh: Mesh,
  specs: ServiceSpec[],
  saved: Record<string, string>,
  findings: Partial<RestoreFindings> = {},
) {
  const all = mesh.hosts.map(({ id }) => id);
  const nameOf = (id: string) => mesh.hosts.find((host) => host.id === id)?.name;
  const volumes = Object.entries(saved).map(([name, hostName]) => ({ name, hostName }));
  const plan = planVolumeRestore(stateOf(hostOf(mesh, 1)), specs, volumes, {
    filled: {},
    heard: all,
    able: Object.fromEntries(volumes.map(({ name }) => [name, all])),
    ...findings,
  });
  if (!Array.isArray(plan)) return [plan.message];
  return plan.map((one) => {
    if (one.action === 'refuse') return one.why;
    if (one.action === 'choose') return `choose on ${one.hosts.map(nameOf).join(', ')}`;
    return `${one.action} ${nameOf(one.host)}${'former' in one && one.former ? ` for ${nameOf(one.former)}` : ''}`;
  });
}

it('a new mesh gets the volumes of one task on one host, spreads replicas, and is not changed by the plan', () => {
  const mesh = readyMesh(3);
  const tied = [writer('a', ['one', 'both']), writer('b', ['both', 'two'], ['node.hostname==h3'])];
  expect(planned(mesh, tied, { one: 'h1', two: 'h2', both: 'h1' })).toEqual([
    'fill h3',
    'fill h3',
    'fill h3',
  ]);
  const spread = planned(mesh, [writer('db', ['data'], [], 3)], {
    data: 'old',
    'data.2': 'old',
    'data.3': 'old',
  });
  expect(spread.sort()).toEqual(['fill h1', 'fill h2', 'fill h3']);
  expect(planned(mesh, [writer('db', ['data'])], { data: 'h2' })).toEqual(['fill h2']);
  expect(
    planned(mesh, [writer('db', ['data'])], { data: 'h2' }, { able: { data: [hostOf(mesh, 3).id] } }),
  ).toEqual(['fill h3']);
  expect(planned(mesh, [writer('db', ['data'], ['node.labels.disk==ssd'])], { data: 'h2' })[0]).toContain(
    'data needs a host that accepts tasks, meets node.labels.disk==ssd',
  );
  const state = stateOf(hostOf(mesh, 1));
  expect([state.services.size, listVolumes(state)]).toEqual([0, []]);
});

it('data that no record tells of is kept, and draws the other volumes of its task', () => {
  const mesh = readyMesh(3);
  const [, h2 = '', h3 = ''] = mesh.hosts.map(({ id }) => id);
  const plan = (filled: string[]) =>
    planned(mesh, [writer('db', ['one', 'two'])], { one: 'h1', two: 'h1' }, { filled: { two: filled } });
  expect(plan([h3])).toEqual(['fill h3', 'keep h3']);
  expect(plan([h2, h3])[1]).toContain('two has data on each of h2, h3');
});

it('a volume is kept while its host lives or is silent, and filled once it is empty or the host has failed', () => {
  const mesh = readyMesh(3);
  const [first, second, third] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  for (const constraint of ['node.hostname==h2', 'node.hostname!=h4']) {
    const services = [writer('db', ['data'], [constraint])];
    command(mesh, first, withFindings(mesh, first, { command: 'deploy', stack: null, services }));
    atRest(mesh, 30_000);
  }
  const plan = (findings: Partial<RestoreFindings>) => planned(mesh, [], { data: 'h2' }, findings);
  const others = [first.id, third.id];
  expect(plan({ filled: { data: [second.id] } })).toEqual(['keep h2']);
  expect(plan({ heard: others, able: { data: others } })).toEqual(['keep h2']);
  expect(plan({})).toEqual(['fill h2']);
  cutPower(second);
  runFor(mesh, 30_000);
  expect(plan({ heard: others, able: { data: others }, filled: { data: [first.id] } })).toEqual([
    'fill h3 for h2',
  ]);
});

it('a volume that is gone is not filled while it has a standby copy', () => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 1), withStandbys('db', ['data'], { copies: 1, everyMs: 2_000 }));
  runUntilTrue(mesh, 20_000, () => bestStandby(stateOf(hostOf(mesh, 1)), 'data') !== null);
  expect(planned(mesh, [], { data: 'h1' })[0]).toMatch(
    /may not need to be restored: `shoal failover \w+` fails over/,
  );
});

const SHORTAGES = ['disk', 'memory', 'port', 'reservation'] as const;

it.each(SHORTAGES.flatMap((lack) => [1, 2, 3].map((roomy) => [lack, roomy] as const)))(
  'a restore avoids hosts without the %s for its tasks, unless one was named (h%i has it)',
  (lack, roomy) => {
    const mesh = readyMesh(3);
    const short = mesh.hosts.filter((host) => host !== hostOf(mesh, roomy));
    function demanding(spec: ServiceSpec): ServiceSpec {
      const MemoryBytes = Math.floor(0.6 * short[0]!.engine.info.memoryBytes);
      const Ports = [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 80, PublishMode: 'host' } as const];
      if (lack === 'reservation') spec.TaskTemplate.Resources = { Reservations: { MemoryBytes } };
      return lack === 'port' ? { ...spec, EndpointSpec: { Ports } } : spec;
    }
    deploy(mesh, hostOf(mesh, 1), demanding(writer('other', [], [`node.hostname!=h${roomy}`], 2)));
    const reading = {
      cpuMille: 0,
      memoryMille: lack === 'memory' ? 990 : 0,
      disks: lack === 'disk' ? [{ usedBytes: 89e9, freeBytes: 11e9 }] : [],
    };
    for (let round = 0; round < 6; round++) {
      for (const { agent } of short)
        enter(agent!.process, () => agent!.loop.post({ kind: 'load', ...reading }));
      runFor(mesh, 5_000);
    }
    const specs = [demanding(writer('db', ['data'])), writer('web', ['files'])];
    specs[0]!.TaskTemplate.ContainerSpec['Secrets'] = [
      { SecretName: 'pw', SecretID: 'notyetrestored', File: { Name: 'pw' } },
    ];
    expect(planned(mesh, specs, { data: 'old', files: 'old' })).toEqual([`fill h${roomy}`, `fill h${roomy}`]);
    expect(planned(mesh, specs, { data: short[0]!.name })).toEqual([`fill ${short[0]!.name}`]);
  },
);
