/** A host judges its own strain, and all hosts show it (rules V37, C66). */
import { expect, it } from 'vitest';
import { parseMemoryMille } from '../../../../agent/drivers/engine/host-usage.ts';
import { timedOutAddresses } from '../../../../agent/features/domains/visit.ts';
import { emptyCandidate } from '../../../../protocol/auction/candidates/candidates.ts';
import type { LoadReading } from '../../../../protocol/base/load.ts';
import { simulateScenarios } from '../../../../protocol/control/whatif/answer.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { hostInfo } from '../../../../protocol/views/queries/hosts.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { boot, cutPower, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { measureLoads } from '../../../../sim/mesh/loads.ts';
import { deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, idsOf, readyMesh } from '../scenario.ts';

const MIB = 2 ** 20;
const FULL = { memoryMille: 990 };

/** Two hosts of 1 GiB, of which h2 measures what a test says, and h1 is asked. */
function twoHosts() {
  const mesh = readyMesh(2, { memoryBytes: 1024 * MIB });
  const [asked, ill] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  let reading: Partial<LoadReading> = {};
  measureLoads(mesh, {
    ofHost: (host) => (host === ill ? { oomKills: 3, ...reading } : {}),
    bytesOf: ({ name }) => (name.startsWith('db') ? 200 : 10) * MIB,
  });
  const status = () => overallStatus(stateOf(asked));
  /** Returns what is shown about h2 after these minutes. */
  function after(minutes: number, next: Partial<LoadReading>): string {
    reading = next;
    runFor(mesh, minutes * 60_000);
    const { troubles, risks } = status();
    return [
      hostInfo(stateOf(asked), ill.id).condition,
      ...risks.filter(({ subjects }) => subjects.includes('h2')).map(({ kind }) => `risk ${kind}`),
      ...troubles.map(({ kind }) => `problem ${kind}`),
    ].join(', ');
  }
  return { mesh, asked, ill, after, status };
}

it('a lack of memory is a risk, then a problem that names the largest tasks, and moves nothing', () => {
  const { mesh, asked, after, status } = twoHosts();
  deploy(mesh, asked, serviceSpec('web', 2), serviceSpec('db', 2));
  expect(after(1, {})).toBe('well');
  const containers = idsOf(mesh);
  expect(after(0.9, FULL)).toBe('well');
  expect(after(8, FULL)).toBe('strained, risk low-memory');
  expect(after(2, FULL)).toBe('strained, problem no-memory');
  expect(status().troubles[0]?.cause).toMatch(/are db\.\d \(up to 243 MiB\), web\.\d \(up to 32 MiB\)$/);
  expect(after(4, {})).toBe('strained, problem no-memory');
  expect(after(2, {})).toBe('well');
  expect(idsOf(mesh)).toEqual(containers);
});

const RISK = 'strained, risk low-memory';

it.each<[string, [number, Partial<LoadReading>][], string]>([
  [
    'a kill during a shortage',
    [
      [2, FULL],
      [0.2, { oomKills: 4 }],
    ],
    'strained, problem no-memory',
  ],
  [
    'a kill at the limit of a container',
    [
      [2, FULL],
      [1, {}],
      [1, { oomKills: 4 }],
    ],
    RISK,
  ],
  [
    'a build with two long steps',
    [
      [8, FULL],
      [1, {}],
      [8, FULL],
    ],
    RISK,
  ],
  [
    'memory just above the spare',
    [
      [2, FULL],
      [12, { memoryMille: 940 }],
    ],
    RISK,
  ],
  ['nine busy minutes', [[9, { cpuMille: 1000 }]], 'well'],
  ['eleven busy minutes', [[11, { cpuMille: 1000 }]], 'strained, risk busy-host'],
  ['a late loop', [[1, { loopDelayMs: 600 }]], 'strained, risk slow-host'],
  ['a full disk', [[0.2, { disks: [{ usedBytes: 91, freeBytes: 9 }] }]], 'strained, problem disk-full'],
])('%s', (_, spells, shown) => {
  const { after } = twoHosts();
  expect(spells.map((spell) => after(...spell)).at(-1)).toBe(shown);
});

it('a disk whose syncs take 1.5 s is a risk', () => {
  const { mesh, asked, ill, after } = twoHosts();
  after(2, {});
  ill.disk.slowMs = 1_500;
  deploy(mesh, asked, serviceSpec('web', 2));
  expect(after(2, {})).toBe('strained, risk slow-host');
});

it('a strain outlasts a restart of the agent, but not a reboot', () => {
  const { ill, after } = twoHosts();
  after(11, FULL);
  killAgent(ill);
  startAgent(ill);
  expect(after(0.5, FULL)).toBe('strained, problem no-memory');
  cutPower(ill);
  boot(ill);
  expect(after(0.5, {})).toBe('well');
});

it.each([
  ['memory', FULL, 'memory'],
  ['well', { memoryMille: 100, syncMs: 900 }, 'slow'],
])('why names the entry %s, with the loads of that moment', (entry, reading, strain) => {
  const { mesh, asked, after } = twoHosts();
  after(2, reading);
  deploy(mesh, asked, serviceSpec('web', 1));
  expect(after(6, {})).toBe('well');
  const state = stateOf(asked);
  expect([...state.services.values()].flatMap((one) => placementInfo(state, one, null))).toMatchObject([
    {
      holder: 'h1',
      decidedBy: { entry },
      loads: expect.arrayContaining([
        expect.objectContaining({
          strain: [strain],
          load: { cpuMille: 0, memoryMille: reading.memoryMille, containers: 0 },
        }),
      ]),
    },
  ]);
});

it('whatif warns of a host without memory, and still fits', () => {
  const { mesh, asked, after } = twoHosts();
  after(2, FULL);
  deploy(mesh, asked, serviceSpec('db', 1));
  after(2, FULL);
  const steps = simulateScenarios(stateOf(asked), [{ lose: [asked.id], drain: [] }], new Map());
  let step = steps.next();
  while (!step.done) step = steps.next();
  expect(step.value).toMatchObject({
    fits: true,
    notes: ['h2 is low on memory, so new tasks prefer other hosts'],
    cases: [{ tasks: [{ to: 'h2', why: 'h2 may run out of memory' }] }],
  });
});

it('a load that is older than a minute counts as half used, unless the host has recorded a lack of memory', () => {
  const { asked, ill, after } = twoHosts();
  const later = () => emptyCandidate({ ...stateOf(asked), now: stateOf(asked).now + 61_000 }, ill.id);
  expect(later()).toMatchObject({ cpuMille: 500, memoryMille: 500 });
  after(2, FULL);
  expect(later().headroomBytes).toBeLessThan(0);
});

it('timeouts at a host are one problem, and other faults stay', () => {
  const { mesh, asked, ill, after, status } = twoHosts();
  const visits = [
    ['a.test', ill.address, 'ABORT_ERR'],
    ['b.test', ill.address, 'ABORT_ERR'],
    ['refused.test', ill.address, 'ECONNREFUSED'],
    ['elsewhere.test', '192.0.2.1', 'ABORT_ERR'],
  ] as const;
  const result = visits.map(([name, address, code]) => ({
    name,
    fault: 'no answer',
    timeouts: timedOutAddresses(
      { name, hasCertificate: false },
      [{ address, http: code, https: code }],
      new Set(),
    ),
  }));
  mesh.world.outside.acts['visit'] = () => ({ ok: true, result });
  const Labels = { 'shoal.host': visits.map(([name]) => `http://${name}`).join(',') };
  deploy(mesh, asked, serviceSpec('web', 1, { Labels }));
  const shown = () => status().troubles.map(({ text, cause }) => `${text}: ${cause}`);
  after(3, {});
  expect(status().troubles.map(({ kind }) => kind)).toEqual(['domain-fault', 'domain-fault', 'proxy-fault']);
  after(1, { loopDelayMs: 900 });
  expect(shown()).toEqual([
    'visitors cannot reach elsewhere.test: no answer',
    'visitors cannot reach refused.test: no answer',
    'requests for a.test, b.test time out at the proxy of h2: h2 is slow',
  ]);
});

it.each([
  ['no ZFS', '', 980],
  ['its cache', `c_min   4    ${100 * MIB}\nsize    4    ${600 * MIB}\nhdr_size 4 1\n`, 480],
  ['the cache of a larger machine', `c_min 4 ${100 * MIB}\nsize 4 ${9000 * MIB}\n`, 980],
])('memory in use with %s', (_, arcstats, mille) => {
  expect(parseMemoryMille('MemTotal:  1024000 kB\nMemAvailable:  20480 kB\n', arcstats)).toBe(mille);
});
