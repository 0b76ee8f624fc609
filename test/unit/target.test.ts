import { describe, expect, it } from 'vitest';
import { findServiceOrSlot } from '../../agent/features/gather/containers.ts';
import { resolveTaskSelector, selectTasks } from '../../agent/features/gather/targets.ts';
import { STACK_LABEL } from '../../protocol/base/formats/spec.ts';
import { hostName } from '../../protocol/membership/verdict/view.ts';
import { findService, isFailure } from '../../protocol/model/services/find.ts';
import { deploy, serviceSpec, stateOf } from '../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from './mesh/scenario.ts';

it('a task whose service name exists in several stacks is refused with a list of them', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const inStack = (stack: string) =>
    serviceSpec(`${stack}_web`, 1, { Labels: { [STACK_LABEL]: stack }, EndpointSpec: { Ports: [] } });
  deploy(mesh, host, inStack('shop'), inStack('blog'));
  atRest(mesh, 10_000);
  expect(findServiceOrSlot(stateOf(host), 'shop_web.1')).toMatchObject({
    service: { name: 'shop_web' },
    slot: '1',
  });
  expect(findServiceOrSlot(stateOf(host), 'web.1')).toMatchObject({
    message: "'web' is in several stacks: use one of shop_web, blog_web",
  });
});

describe('among several things with the same name', () => {
  const mesh = readyMesh(2);
  const host = hostOf(mesh, 1);
  const inStack = (stack: string, name: string, replicas = 1) =>
    serviceSpec(`${stack}_${name}`, replicas, {
      Labels: { [STACK_LABEL]: stack },
      EndpointSpec: { Ports: [] },
    });
  deploy(mesh, host, inStack('web', 'db'), inStack('shop', 'web'), inStack('h2', 'app', 2));
  atRest(mesh, 10_000);
  const meant = (names: string) => {
    const found = selectTasks(stateOf(host), names);
    if (isFailure(found)) return found.message;
    return found.map(({ service, slot, hostId }) =>
      [service.name, slot, hostId && hostName(stateOf(host), hostId)].filter(Boolean).join(' '),
    );
  };

  it.each([
    ['web', 'service', ['shop_web']],
    ['web.1', 'task', ['shop_web 1']],
    ['h2', 'stack', ['h2_app']],
    ['h1', 'host', expect.arrayContaining(['h2_app h1'])],
    ['stack:web', 'stack', ['web_db']],
    ['host:h2', 'host', expect.arrayContaining(['h2_app h2'])],
  ])('%s is a %s', (name, kind, services) => {
    expect(resolveTaskSelector(stateOf(host), name)).toMatchObject({ kind });
    expect(meant(name)).toEqual(services);
  });

  it('several names are all found, and a wrong one is named', () => {
    expect(meant('db,h2_app.2,stack:shop')).toEqual(['web_db', 'h2_app 2', 'shop_web']);
    expect(meant('db,shpo')).toBe('no such service: shpo; did you mean shop?');
    expect(meant('stack:db')).toBe('no such stack: db');
    expect(findService(stateOf(host), 'shop')).toMatchObject({
      message: 'shop is a stack: specify one of its services, such as shop_web',
    });
    expect(meant('db.7')).toBe('web_db has no task 7: it has web_db.1');
  });
});
