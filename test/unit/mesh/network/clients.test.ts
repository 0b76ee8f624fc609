/** DNS recognises containers that ask while no answer names them: starting ones, and those about to end. */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { NETWORK_MODE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { explainDns } from '../../../../protocol/network/dns/explain.ts';
import { applyDelta, createMeshZone } from '../../../../protocol/network/dns/zone.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { commandOk, deploy, runUntilTrue, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

it('a container resolves the names of its stack before it is healthy, and until it ends', () => {
  const mesh = readyMesh(1, { image: (name) => (name === 'slow' ? { healthyMs: 3_000 } : {}) });
  const host = hostOf(mesh, 1);
  const deployTo = (stack: string, name: string, image: string) => {
    const TaskTemplate = { ContainerSpec: { Image: image, Healthcheck: { Test: ['CMD', 'true'] } } };
    const services = [serviceSpec(`${stack}_${name}`, 1, { TaskTemplate })];
    commandOk(mesh, host, { command: 'deploy', stack, services });
  };
  /** addresses of the running containers of an image */
  const at = (image: string): string[] =>
    [...host.engine.containers.values()]
      .filter(({ plan, seen }) => plan.image === image && seen.state === 'running')
      .flatMap(({ seen }) => seen.address ?? []);
  const told = (name: string, client: string): string[] => {
    const zone = createMeshZone(stateOf(host).config.domain, host.id, ['172.17.0.0/16']);
    const { services = [], hosts = [] } = host.agent?.process.zone ?? {};
    applyDelta(zone, { serial: 1, services: [...services], hosts });
    return explainDns(zone, name, 'A', client).answers.map(({ data }) => data);
  };

  deployTo('shop', 'db', 'shop');
  deployTo('blog', 'db', 'blog');
  atRest(mesh, 5_000);
  deployTo('shop', 'app', 'slow');
  runUntilTrue(mesh, 5_000, () => at('slow').length === 1);
  const [first = ''] = at('slow');
  expect(told('app', first)).toEqual([first]);
  expect(told('db', first)).toEqual(at('shop'));

  atRest(mesh, 10_000);
  deployTo('shop', 'app', 'quick');
  runUntilTrue(
    mesh,
    10_000,
    () => told('app', first).join() === [first, ...at('quick')].join() && at('quick').length === 1,
  );
  expect(at('slow')).toEqual([first]);
  expect(told('db', first)).toEqual(at('shop'));

  atRest(mesh, 10_000);
  expect(at('slow')).toEqual([]);
  expect(told('db', first)).toEqual([]);
});

it('DNS knows a container by its future address before it runs', () => {
  const range = parseAddressRange('10.208.0.0/12')!;
  const mesh = readyMesh(1, { range, image: () => ({ pullMs: 1_000 }) });
  const host = hostOf(mesh, 1);
  const clients = () =>
    [...(host.agent?.process.zone.services.values() ?? [])].flatMap(
      (one) => one.clients?.map(([address]) => address) ?? [],
    );
  deploy(mesh, host, serviceSpec('web', 1));
  runUntilTrue(mesh, 1_000, () => clients().length > 0);
  const promised = clients();
  expect(running(host.engine)).toEqual([]);
  atRest(mesh, 5_000);
  expect(running(host.engine).map(({ address }) => address)).toEqual(promised);
  expect(clients()).toEqual([]);
});

it('DNS knows the hostname and the mode of a stopped service', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const TaskTemplate = { ContainerSpec: { Image: 'pg', Hostname: 'Store' } };
  deploy(mesh, host, serviceSpec('pg', 1, { TaskTemplate, Mode: { Global: {} } }));
  commandOk(mesh, host, { command: 'stop', names: ['pg'] });
  atRest(mesh, 10_000);
  const services = [...host.agent!.process.zone.services.values()];
  expect(services).toMatchObject([{ hostname: 'store', isGlobal: true, tasks: [] }]);
});

it.each(['host', 'bridge'])('DNS keeps no hostname for a service with `network_mode: %s`', (mode) => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const ContainerSpec = { Image: 'samba', Hostname: 'nas', Labels: { [NETWORK_MODE_LABEL]: mode } };
  deploy(mesh, host, serviceSpec('files', 1, { TaskTemplate: { ContainerSpec } }));
  atRest(mesh, 10_000);
  const services = [...host.agent!.process.zone.services.values()];
  expect(services.map(({ name, hostname }) => [name, hostname])).toEqual([['files', undefined]]);
});
