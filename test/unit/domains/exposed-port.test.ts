/** The compose key `expose` gives domains their port. */

import { describe, expect, it } from 'vitest';
import { LISTEN_PORTS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { type DomainRoute, readDomainRoutes } from '../../../protocol/base/formats/route.ts';
import { routedPorts } from '../../../protocol/model/services/routes.ts';
import { declaredTcpPorts } from '../../../protocol/reconcile/containers/listening.ts';
import { listDomains } from '../../../protocol/views/queries/domains.ts';
import { commandOk, deploy, stateOf } from '../../../sim/mesh/mesh.ts';
import { load, withKeys } from '../compose/load-text.ts';
import { fileNote, finding } from '../mesh/findings.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../mesh/scenario.ts';

const DOMAIN = 'labels: {shoal.host: "http://git.test"}';
const specOf = (...lines: string[]) => load(withKeys(...lines)).services[0]!;
const notesOf = (...lines: string[]) => load(withKeys(...lines)).notes;

describe('a domain without a port', () => {
  it.each<[string[], number]>([
    [['expose: ["3000"]'], 3000],
    [['expose: [53/udp, 3000/TCP]'], 3000],
    [['expose: [53/udp]'], 80],
    [['expose: [3000, 22]'], 3000],
    [['expose: [22, 3000]'], 3000],
    [['expose: [3000]', 'ports: ["2222:22"]'], 3000],
    [['expose: [9090, 80]'], 80],
    [['expose: [8000-8010]'], 8000],
    [['expose: [70-90]'], 80],
    [['expose: [3000]', 'ports: ["8080:5000"]'], 5000],
    [['expose: [3000]', 'ports: ["53:53/udp"]'], 3000],
    [['expose: [web, 0, 70000, {a: b}, 3000]'], 3000],
    [['expose:'], 80],
  ])('with %j leads to port %i', (lines, port) => {
    expect(routedPorts(specOf(DOMAIN, ...lines))).toEqual([port]);
  });

  it('has the exposed ports of all files', () => {
    const { services } = load([withKeys(DOMAIN, 'expose: [3000]'), withKeys('expose: [9229]')]);
    expect(routedPorts(services[0]!)).toEqual([3000]);
  });

  it('gets a note if there is a choice', () => {
    expect(notesOf(DOMAIN, 'expose: [9229, 3000]')).toEqual([
      fileNote('exposed-port', 'git.test .*9229.* http://git.test:3000 '),
    ]);
    expect(notesOf(DOMAIN, 'expose: [3000, 3000/udp]')).toEqual([]);
    expect(notesOf('labels: {shoal.host: "git.test:3000"}', 'expose: [22, 3000]')).toEqual([]);
    expect(notesOf('expose: [web]')).toEqual([fileNote('no-effect', 'port')]);
  });

  it('keeps the port of SSH if its route exists, with a note', () => {
    const mesh = readyMesh(1);
    deploy(mesh, hostOf(mesh, 1), specOf(DOMAIN, 'expose: [22]'));
    expect(deploy(mesh, hostOf(mesh, 1), specOf(DOMAIN, 'expose: [22, 3000]')).result).toMatchObject({
      data: [{ result: 'updated', findings: [finding('unlikely-port', /git.test.* 22/)] }],
    });
  });

  it('of a service from a version that ignored `expose` moves with a note, and no container is replaced', () => {
    const mesh = readyMesh(2);
    const first = hostOf(mesh, 1);
    const ports = () =>
      listDomains(stateOf(hostOf(mesh, 2))).flatMap(({ routes }) => routes.map(({ port }) => port));
    deploy(mesh, first, specOf(DOMAIN));
    atRest(mesh, 10_000);
    const before = idsOf(mesh);
    expect(ports()).toEqual([80]);
    const spec = specOf(DOMAIN, 'expose: [3000]');
    const note = finding('moved-route', 'git.test .*3000.* http://git.test:80$');
    expect(deploy(mesh, first, spec).result).toMatchObject({
      data: [{ changes: ['exposed port'], findings: [note] }],
    });
    expect(deploy(mesh, first, spec).result).toMatchObject({ data: [{ result: 'unchanged', notes: [] }] });
    const routes = readDomainRoutes('http://more.test, http://own.test:81') as DomainRoute[];
    commandOk(mesh, first, { command: 'expose', service: spec.Name, routes });
    atRest(mesh, 10_000);
    expect(ports()).toEqual([3000, 3000, 81]);
    expect(idsOf(mesh)).toEqual(before);
  });
});

it('an update learns of all TCP ports of `expose`, and of an empty list', () => {
  const labelOf = (...files: string[]) =>
    load(files.map((line) => withKeys(line))).services[0]?.Labels?.[LISTEN_PORTS_LABEL];
  expect(labelOf('expose: [80, 53/udp]', 'expose: [80, 8000-8010]')).toBe('80,8000-8010');
  expect(labelOf('expose: []', 'init: true')).toBe('none');
  expect(labelOf('init: true', 'init: false')).toBeUndefined();
  expect(declaredTcpPorts(specOf('expose: [3000]'))).toEqual([{ first: 3000, last: 3000 }]);
});
