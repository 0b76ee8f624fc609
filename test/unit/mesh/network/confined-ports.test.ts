/** What must not close or open a port that only some hosts open to outside clients (rule E1). */

import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { claimProbePort, claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { withSpecLabels } from '../../../../protocol/model/services/write.ts';
import { ingressPortsToOpen } from '../../../../protocol/network/overlay/ingress-ports.ts';
import { isHealthy } from '../../../../protocol/rows/records/claim.ts';
import { ingressTests } from '../../../../protocol/views/queries/entry.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { load } from '../../compose/load-text.ts';
import { deploying, usersMesh } from '../users.ts';

const ON_H2 = 'deploy: {placement: {constraints: [node.hostname == h2]}}';
const INGRESS = '{published: 81, target: 80, mode: ingress}';
const [EVERYWHERE, CONFINED] = [['h1', 'h2'], ['h2']];

const file = (ports = '"81:80"', more = ON_H2, name = 'db'): ServiceSpec[] =>
  load(`services: {${name}: {image: db, ports: [${ports}], ${more}}}\nvolumes: {rows: {}}`).services;

/** The command of 0.8 and Docker's clients do not say whether the file names a mode. */
const unsaid = (services = file()) =>
  services.map((spec) => withSpecLabels(spec, { 'shoal.ingress-ports': undefined }));

function scene(first: ServiceSpec[], facts = {}) {
  const world = usersMesh(2, { range: parseAddressRange('10.208.0.0/21')! });
  const { mesh, tell, held } = world;
  const deploy = (services: ServiceSpec[], more = {}) => tell(deploying('st', services, more));
  expect(deploy(first, facts)).toBe('');
  runFor(mesh, 30_000);
  function openOn(port = 81, ms = 30_000): string[] {
    runFor(mesh, ms);
    return mesh.hosts
      .filter((host) =>
        ingressPortsToOpen(stateOf(host))?.some((one) => one.port === port && !one.isConfined),
      )
      .map(({ name }) => name);
  }
  function editByDocker([spec]: ServiceSpec[], more: object = { project: {} }): string {
    const { id, version } = held('st_db')!;
    return tell(deploying(null, [spec!], { edit: { id, version, isRollback: false }, ...more }));
  }
  return { ...world, deploy, openOn, editByDocker };
}

it('a service of 0.8 keeps its port everywhere, through updates too, and `mode: ingress` needs no consent', () => {
  const { tell, deploy, openOn } = scene(unsaid());
  expect(tell({ command: 'scale', service: 'st_db', replicas: 2 })).toBe('');
  expect(deploy(file())).toMatch(/81\/tcp would close on h1.*mode: ingress/);
  expect(openOn()).toEqual(EVERYWHERE);
  expect([deploy(file(INGRESS)), openOn()]).toEqual(['', EVERYWHERE]);
});

it('closing it replaces no container, and a rollback asks before it opens the port again', () => {
  const { mesh, tell, deploy, openOn } = scene(unsaid());
  expect([deploy(file(), { confirm: 'all' }), openOn()]).toEqual(['', CONFINED]);
  expect(mesh.hosts.flatMap(({ engine }) => engine.started)).toHaveLength(1);
  expect(tell({ command: 'rollback', service: 'st_db' })).toContain('81/tcp would open on h1');
});

it.each(['db', 'store'])('a file that widens it with `mode: ingress` asks, as the service %s', (name) => {
  const { deploy, openOn } = scene(file());
  const wide = file(INGRESS, ON_H2, name);
  expect([deploy(wide, { prune: true }), openOn()]).toEqual([
    expect.stringContaining('81/tcp would open on h1'),
    CONFINED,
  ]);
  expect([deploy(wide, { prune: true, confirm: 'all' }), openOn(81, 90_000)]).toEqual(['', EVERYWHERE]);
});

it.each([
  ['0.8', unsaid()],
  ['a file with `mode: ingress`', file(INGRESS)],
])('the restore of a service of %s keeps it confined', (_, saved) => {
  const { deploy, openOn } = scene(file());
  expect([deploy(saved, { exact: true }), openOn()]).toEqual(['', CONFINED]);
});

it('a restore that ends the constraints says where the port opens', () => {
  const { state } = scene(file());
  const restore = deploying('st', file('"81:80"', ''), { exact: true });
  expect(JSON.stringify(executeCommand(copyState(state()), restore as never))).toContain(
    '81/tcp would open on h1',
  );
});

it('a service under a new name asks too', () => {
  const { deploy } = scene(unsaid());
  expect(deploy(file('"81:80"', ON_H2, 'store'), { prune: true })).toContain('would close on h1');
});

it("neither the command of 0.8 nor Docker's client widens it, but a new port of that client opens everywhere", () => {
  const { deploy, editByDocker, openOn } = scene(file());
  expect([deploy(unsaid()), openOn()]).toEqual(['', CONFINED]);
  expect(editByDocker(unsaid(file('"81:80", "82:80"')))).toBe('');
  expect([openOn(81), openOn(82)]).toEqual([CONFINED, EVERYWHERE]);
});

const BY_TODAYS_COMMAND = { project: { variables: {} } };
/** The agent confirms an update of one service, and `docker stack deploy` cannot confirm. */
const SERVICE_UPDATE = { confirm: 'all' };

it.each([
  ['`shoal deploy`', file('"81:80"', ''), BY_TODAYS_COMMAND, CONFINED],
  ['a file with `mode: ingress`', file(INGRESS, ''), BY_TODAYS_COMMAND, EVERYWHERE],
  ['the command of 0.8', file('"81:80"', ''), {}, EVERYWHERE],
  ["Docker's client", file('"81:80"', ''), { stack: null, edit: 'new' }, EVERYWHERE],
])("a constraint that Docker's client adds to a service of %s", (_, first, facts, open) => {
  const { editByDocker, openOn } = scene(first, facts);
  expect(editByDocker(unsaid(file('"81:80", "82:80"', '')), SERVICE_UPDATE)).toBe('');
  expect(openOn()).toEqual(EVERYWHERE);
  expect(editByDocker(unsaid(file('"81:80", "82:80"')), SERVICE_UPDATE)).toBe('');
  expect([openOn(81), openOn(82)]).toEqual([open, EVERYWHERE]);
});

it('`mode: ingress` without constraints changes no service that 0.8 has stored', () => {
  const same = file(`${INGRESS}, "82:80"`, '');
  const { deploy, held, editByDocker, openOn } = scene(unsaid(same));
  const before = held('st_db')!.spec;
  expect(deploy(same, BY_TODAYS_COMMAND)).toBe('');
  expect(held('st_db')!.spec).toEqual(before);
  expect(editByDocker(unsaid(file('"81:80", "82:80"')), SERVICE_UPDATE)).toBe('');
  expect([openOn(81), openOn(82)]).toEqual([EVERYWHERE, CONFINED]);
});

it('`docker stack deploy` closes no port of `shoal deploy` unasked', () => {
  const { editByDocker, openOn } = scene(file('"81:80"', ''), BY_TODAYS_COMMAND);
  expect([editByDocker(unsaid()), openOn()]).toEqual([
    expect.stringContaining('would close on h1'),
    EVERYWHERE,
  ]);
});

it('a port that a deploy drops opens nowhere else while it is kept', () => {
  const { deploy, openOn } = scene(file());
  expect(deploy(file('"82:80"', 'environment: {A: b}'))).toBe('');
  expect(openOn(81, 0)).toEqual(CONFINED);
  for (let second = 0; second < 40; second++) expect(openOn(81, 1_000)).not.toContain('h1');
});

it('a deploy says where the port is open, and `shoal doctor` tries it only there', () => {
  const { state } = scene(file());
  const answer = executeCommand(copyState(state()), deploying('new', file('"83:80"', ON_H2, 'web')) as never);
  expect(JSON.stringify(answer)).toContain('83/tcp is open only on h2 (10.0.0.2)');
  expect(ingressTests(state(2)).hosts.map(({ name, closed }) => [name, closed])).toEqual([
    ['h2', []],
    ['h1', [81]],
  ]);
});

const DATA = 'volumes: ["rows:/data"]';
const invite = { id: 'a', role: 'worker', expiresAt: 2e12, uses: 1, rotation: 0, isToken: false } as const;

it.each([
  ['data', file('"81:80"', DATA), true],
  ['data, which only rules out one host', file('"81:80"', `${DATA}, ${ON_H2.replace('==', '!=')}`), true],
  ['data and `mode: ingress`', file(INGRESS, `${DATA}, ${ON_H2}`), true],
  ['data on one host', file('"81:80"', `${DATA}, ${ON_H2}`), false],
  ['data and a port on 127.0.0.1', file('"127.0.0.1:81:80"', DATA), false],
  ['no data', file('"81:80"', ''), false],
])('an invite beside a service with %s', (_, services, asks) => {
  const { tell } = scene(services);
  const refusal = tell({ command: 'recordInvite', invite });
  expect(refusal).toEqual(asks ? expect.stringMatching(/81\/tcp of st_db/) : '');
  expect(tell({ command: 'recordInvite', invite, confirm: 'all' })).toBe('');
  expect(tell({ command: 'recordInvite', invite: { ...invite, isToken: true } })).toBe('');
});

it('no host probes the closed port of a task that runs at another site while its own is down', () => {
  const { mesh, tell, state } = usersMesh(2, { range: parseAddressRange('10.208.0.0/21')!, home: ['h2'] });
  tell({ command: 'setAvailability', host: 'h2', availability: 'drain' });
  const { services } = load('x-shoal: {site: home}\nservices: {web: {image: web, ports: ["81:80"]}}');
  expect(tell(deploying('st', services))).toBe('');
  runFor(mesh, 60_000);
  const probed = claimsOfHost(state(), mesh.hosts[0]!.id).map(({ body }) => [
    isHealthy(body),
    claimProbePort(body),
  ]);
  expect(probed).toEqual([[true, undefined]]);
});
