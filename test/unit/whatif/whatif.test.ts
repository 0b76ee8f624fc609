/**
 * `whatif` in virtual time. Where the simulator can carry a change out, the answer is compared with what then
 * happens.
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { WhatIfReport } from '../../../protocol/base/contract/whatif.ts';
import {
  BUILT_IMAGE_ID_LABEL,
  DEPENDS_ON_LABEL,
  DOMAINS_LABEL,
  JOINED_SERVICES_LABEL,
  ONE_OFF_LABEL,
  PULL_POLICY_LABEL,
  RUNS_PROXY_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { possiblyLocalImages } from '../../../protocol/control/whatif/images.ts';
import { commandOk, deploy, type Mesh, type MeshOptions, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';
import {
  ask,
  type Change,
  carryOut,
  compare,
  GIB,
  mounting,
  NFS,
  placesIn,
  reserving,
  service,
  servicesIn,
} from './compare.ts';

/**
 * Makes three hosts of 8 GiB. The services of `first` begin on h1, since the other hosts are drained
 * meanwhile.
 */
function meshWith(first: ServiceSpec[], later: ServiceSpec[] = [], options: Partial<MeshOptions> = {}): Mesh {
  const mesh = readyMesh(3, { memoryBytes: 8 * GIB, ...options });
  for (const [availability, specs] of [
    ['drain', first],
    ['active', later],
  ] as const) {
    for (const host of ['h2', 'h3'])
      commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host, availability });
    for (const spec of specs) deploy(mesh, hostOf(mesh, 1), spec);
    runFor(mesh, 3_000);
  }
  return mesh;
}

const outcomes = ({ cases }: WhatIfReport): string[] =>
  cases[0]!.tasks.map(({ task, outcome }) => `${task} ${outcome}`);
const darkIn = ({ cases }: WhatIfReport): string[] =>
  cases[0]!.dark.map(({ name, isBrief }) => `${name}${isBrief ? ' briefly' : ''}`);

/** Asks h1, and expects the foreseen tasks to run after the change. */
function foresee(mesh: Mesh, change: Change): WhatIfReport {
  const { answer, foreseen, happened } = compare(mesh, hostOf(mesh, 1), change);
  expect(servicesIn(happened)).toEqual(servicesIn(foreseen));
  return answer;
}

const BOTH: Change[] = [{ lose: ['h1'] }, { drain: ['h1'] }];

it('changes nothing, and names the hosts on which the tasks then run', () => {
  const mesh = meshWith([], [service('web', 6)]);
  const state = stateOf(hostOf(mesh, 1));
  const held = (): unknown =>
    structuredClone([state.meta, state.table.digest, state.openSlots, state.membership.peers, state.out]);
  const before = held();
  for (const change of [{}, ...BOTH]) expect(ask(hostOf(mesh, 1), change).fits).toBe(true);
  expect(held()).toEqual(before);
  const { foreseen, happened } = compare(mesh, hostOf(mesh, 1), { lose: ['h1'] });
  expect(happened).toEqual(foreseen);
});

it.each(BOTH)('adds up reservations, ports and replicas: %j', (change) => {
  const port = {
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 80, PublishMode: 'host' as const }] },
  };
  const mesh = meshWith(
    ['a', 'b', 'c'].map((name) => service(name, 1, reserving(1))),
    [
      service('big', 2, reserving(7)),
      service('edge', 3, {}, port),
      service('one', 3, { Placement: { MaxReplicas: 1 } }),
    ],
  );
  const answer = foresee(mesh, change);
  expect(answer.fits).toBe(false);
  expect(answer.cases[0]!.tasks.flatMap(({ outcome, why }) => (outcome === 'no-host' ? why : []))).toEqual([
    expect.stringContaining('only 0 MiB of memory are free'),
    expect.stringContaining('port 80/tcp is taken'),
    expect.stringContaining('max_replicas_per_node is 1'),
  ]);
});

it.each(BOTH)('lists data apart, and tells what would be dark: %j', (change) => {
  const published = { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 5432 }] } };
  const mesh = meshWith([
    service('db', 1, mounting('data'), { ...published, Labels: { [DOMAINS_LABEL]: 'example.com/admin' } }),
    service('side', 1, { ContainerSpec: { Labels: { [JOINED_SERVICES_LABEL]: 'pid=db' } } }),
    service('web', 1, {}, { Labels: { [DEPENDS_ON_LABEL]: 'db:service_started' } }),
    service('probe', 1, {}, { Mode: { Global: {} } }),
  ]);
  const answer = foresee(mesh, change);
  expect(answer.fits).toBe(true);
  expect(outcomes(answer)).toEqual(['db.1 data', 'probe.h1 ends', 'side.1 data', 'web.1 moves']);
  expect(darkIn(answer)).toEqual([
    'example.com/admin',
    '5432/tcp',
    'db',
    'side',
    ...(change.lose ? ['web briefly'] : []),
  ]);
  expect(answer.cases[0]!.notes).toContain('web depends on db, which would have no task');
});

it('a drained host hands over a volume on a file server, and co-located tasks follow their leader', () => {
  const side = service('side', 1, { ContainerSpec: { Labels: { [JOINED_SERVICES_LABEL]: 'pid=db' } } });
  const mesh = meshWith([service('db', 1, mounting('data', NFS)), side]);
  expect(outcomes(ask(hostOf(mesh, 1), { lose: ['h1'] }))).toEqual(['db.1 data', 'side.1 data']);
  expect(outcomes(foresee(mesh, { drain: ['h1'] }))).toEqual(['db.1 moves', 'side.1 moves']);
});

it('a finished job stays finished, a running one begins again, and a one-off command does not', () => {
  const job = { Mode: { ReplicatedJob: {} } };
  const mesh = meshWith(
    [
      service('done', 1, { ContainerSpec: { Image: 'job:1' } }, job),
      service('long', 1, {}, job),
      service('once', 1, {}, { Labels: { [ONE_OFF_LABEL]: 'long' } }),
    ],
    [],
    { image: (name) => (name === 'job:1' ? { exitMs: 500, exitCode: 0 } : {}) },
  );
  expect(outcomes(ask(hostOf(mesh, 1), { drain: ['h1'] }))).toEqual(['long.1 ends', 'once.1 ends']);
  expect(outcomes(foresee(mesh, { lose: ['h1'] }))).toEqual(['long.1 moves', 'once.1 ends']);
});

it.each(BOTH)(
  'a finished migration is not dark, but a service that has crashed for good is: %j',
  (change) => {
    const once = (name: string) =>
      service(
        name,
        1,
        { ContainerSpec: { Image: `${name}:1` }, RestartPolicy: { Condition: 'none' } },
        { EndpointSpec: {} },
      );
    const image = (name: string) => ({ exitMs: 500, exitCode: name === 'migrate:1' ? 0 : 1 });
    const mesh = meshWith([once('migrate'), once('crashed')], [], { image });
    const answer = ask(hostOf(mesh, 1), change);
    expect([answer.today.dark.map(({ name }) => name), darkIn(answer)]).toEqual([['crashed'], []]);
  },
);

it('tells of hosts that are gone and tasks that wait already, and of the loss of all hosts', () => {
  const mesh = meshWith([], [service('one', 3, { Placement: { MaxReplicas: 1 } })]);
  const [waiting] = Object.entries(placesIn(mesh)).find(([, host]) => host === 'h3')!;
  expect(ask(hostOf(mesh, 1), { lose: ['h1', 'h2', 'h3'] }).cases[0]).toMatchObject({
    fits: false,
    tasks: { length: 3 },
  });
  carryOut(mesh, { lose: ['h3'] });
  expect(ask(hostOf(mesh, 1), { lose: ['h3'] })).toMatchObject({
    fits: false,
    today: { tasks: [{ task: waiting, outcome: 'no-host', from: null }] },
    cases: [{ fits: true, tasks: [], notes: ['h3 is already gone'] }],
  });
  expect(ask(hostOf(mesh, 1), {}).cases).toMatchObject([
    { lose: ['h1'], tasks: { length: 1 } },
    { lose: ['h2'] },
  ]);
  expect(() => ask(hostOf(mesh, 1), { lose: ['h2'], drain: ['h2'] })).toThrow('both lost and drained');
  expect(() => ask(hostOf(mesh, 1), { lose: ['h9'] })).toThrow('h9');
});

it('the last task of a global service counts, and so does the last proxy', () => {
  const mesh = meshWith(
    [],
    [
      service('edge', 1, { Placement: { Constraints: ['node.hostname==h1'] } }, { Mode: { Global: {} } }),
      service('web', 3, {}, { Labels: { [DOMAINS_LABEL]: 'example.com' } }),
    ],
    { labels: (index) => ({ [RUNS_PROXY_LABEL]: String(index === 1) }) },
  );
  const answer = foresee(mesh, { lose: ['h1'] });
  expect(outcomes(answer)).toContain('edge.h1 no-host');
  expect(darkIn(answer)).toEqual(['example.com', 'edge']);
});

it('a task needs a host that has its image, unless a registry or another host can send it', () => {
  const mesh = meshWith([
    service('built', 1, {
      ContainerSpec: { Image: 'built:1', Labels: { [BUILT_IMAGE_ID_LABEL]: 'sha256:1' } },
    }),
    service('loaded', 1, { ContainerSpec: { Image: 'loaded:1' } }),
    service(
      'never',
      1,
      { ContainerSpec: { Image: 'never:1' } },
      { Labels: { [PULL_POLICY_LABEL]: 'never' } },
    ),
    service('pulled', 1, { ContainerSpec: { Image: 'pulled:1' } }),
  ]);
  const images = possiblyLocalImages(stateOf(hostOf(mesh, 1)));
  const targets = (change: Change, ...holders: number[]): unknown[] => {
    const copiesOf = (image: string) =>
      holders.map((index) => ({ host: hostOf(mesh, index).id, hasDigest: image === 'pulled:1' }));
    const copies = new Map(images.map((image) => [image, copiesOf(image)]));
    return ask(hostOf(mesh, 1), change, copies).cases[0]!.tasks.map(({ to }) => to);
  };
  const any = expect.any(String);
  expect(targets({ lose: ['h1'] }, 1)).toEqual([null, null, null, any]);
  expect(targets({ drain: ['h1'] }, 1)).toEqual([any, null, null, any]);
  expect(targets({ lose: ['h1'] }, 1, 3)).toEqual([any, 'h3', 'h3', any]);
});

it('a worker takes no task whose secret it cannot read', () => {
  const mesh = readyMesh(2, { workers: ['h2'] });
  const operator = hostOf(mesh, 1);
  const file = { kind: 'secret', name: 'key', bytes: Uint8Array.of(1), isFolder: false } as const;
  commandOk(mesh, operator, { command: 'setFile', file, stack: null });
  const label = (value: string): unknown =>
    commandOk(mesh, operator, { command: 'setHostLabels', host: 'h2', set: { role: value }, remove: [] });
  label('other');
  const Secrets = [{ SecretName: 'key', File: { Name: 'key' } }];
  deploy(
    mesh,
    operator,
    service('web', 1, {
      ContainerSpec: { Secrets },
      Placement: { Constraints: ['node.labels.role!=other'] },
    }),
  );
  runFor(mesh, 3_400);
  // The worker gets the key a moment after it meets the constraint.
  label('web');
  expect(ask(operator, { lose: ['h1'] }).cases[0]).toMatchObject({
    tasks: [{ outcome: 'no-host', why: expect.stringContaining('the key to decrypt secret key') }],
    notes: ['only workers would be left, so no host could change the mesh'],
  });
  runFor(mesh, 3_000);
  expect(outcomes(foresee(mesh, { lose: ['h1'] }))).toEqual(['web.1 moves']);
});
