/** A service answers at the addresses of every release that it still runs (rule E28). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { StackRollbackPlan } from '../../../../protocol/base/contract/stacks.ts';
import { DOMAIN_ACCESS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { listDomains } from '../../../../protocol/views/queries/domains.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { infoOf } from '../releases.ts';
import {
  at,
  begin,
  behind,
  behindDomain,
  deployChecking,
  deployFile,
  MIGRATED,
  openPorts,
  order,
  overlayMesh,
  PAUSES,
  RETURNS,
  routeAt,
  service,
  start,
  YES,
} from './stack.ts';

it('the old port and domain answer during a good deploy, and are gone when it returns', () => {
  const mesh = start(service('web:one-80', 8080, at('a.test')));
  const eachLook = () => {
    if (infoOf(mesh, 's_web')?.kept) expect(behind(mesh, 8080)).not.toEqual([]);
  };
  expect(deployFile(mesh, [service('web:two-80', 8081, at('b.test'))], { eachLook })).toBe(true);
  expect([openPorts(mesh), routeAt(mesh, 'a.test')]).toEqual([[8081], undefined]);
  expect(behindDomain(mesh, 'b.test')).toEqual(['web:two-80']);
});

it('the first new replica of five shares the requests with the old ones', () => {
  const five = { Mode: { Replicated: { Replicas: 5 } } };
  const mesh = start(service('web:one-80', 8080, five));
  let first: string[] | undefined;
  deployChecking(mesh, [service('web:two-3000', 8080, five)], () => {
    if (behind(mesh, 8080).includes('web:two-3000')) first ??= behind(mesh, 8080);
  });
  expect(first?.filter((image) => image === 'web:two-3000')).toHaveLength(1);
  expect(first?.length).toBeGreaterThanOrEqual(5);
});

function startWithRule(...specs: ServiceSpec[]): Mesh {
  const mesh = overlayMesh();
  const value = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
  order(mesh, { command: 'putObject', type: 'access-rule', name: 'staff', value });
  deployFile(mesh, specs);
  return mesh;
}

it.each([{}, PAUSES])(
  'the port closes at once if a release drops it and adds an access rule (%j)',
  (policy) => {
    const mesh = startWithRule(service('web:good-80', 8080, { ...at('a.test'), ...policy }));
    const next = service('web:bad-80', undefined, { ...at('a.test', 'staff'), ...policy });
    deployChecking(mesh, [next], () => {
      expect(openPorts(mesh)).toEqual([]);
      expect(routeAt(mesh, 'a.test')?.lock?.rule).toBe('staff');
      expect(behindDomain(mesh, 'a.test')).toContain('web:good-80');
    });
  },
);

it.each([{}, PAUSES])('an old domain keeps the rule that a failed file has dropped (%j)', (policy) => {
  const mesh = startWithRule(service('web:good-80', undefined, { ...at('a.test', 'staff'), ...policy }));
  const next = service('web:bad-80', undefined, { ...at('b.test', 'public'), ...policy });
  deployChecking(mesh, [next], () => expect(routeAt(mesh, 'a.test')?.lock?.rule).toBe('staff'), YES);
});

it('a failed release that publishes a port does not expose the old tasks', () => {
  const mesh = start(service('db:good-5432'));
  deployChecking(mesh, [service('db:bad-5432', 5432)], () =>
    expect(behind(mesh, 5432)).not.toContain('db:good-5432'),
  );
});

it('an earlier release gives port 80 to the proxy, and its domains to a service that publishes that port', () => {
  const mesh = start(service('web:one-80', 80));
  begin(mesh, [service('web:two-80', undefined, at('a.test'))]);
  runFor(mesh, 500);
  expect([openPorts(mesh), behindDomain(mesh, 'a.test')]).toEqual([[], ['web:one-80']]);
  runFor(mesh, 40_000);
  begin(mesh, [service('web:three-80', 80)]);
  runFor(mesh, 500);
  expect([routeAt(mesh, 'a.test'), behind(mesh, 80)]).toEqual([undefined, ['web:two-80']]);
});

const SHOP = { ...service('shop:good-80', 8080), Name: 't_shop' };

it.each(['two', 'bad'])('a script moves a port to another stack, beside the release %s', (version) => {
  const mesh = start(service('web:one-80', 8080, RETURNS));
  begin(mesh, [service(`web:${version}-80`, 8081, RETURNS)]);
  begin(mesh, [SHOP], { stack: 't', confirm: 'all' });
  runFor(mesh, 60_000);
  expect(behind(mesh, 8080)).toEqual(['shop:good-80']);
});

it('an undo and a later update leave a port with the stack that has it by now', () => {
  const mesh = start(service('web:one-80', 8080));
  begin(mesh, [service('web:bad-80', 8081)]);
  begin(mesh, [SHOP], { stack: 't', confirm: 'all' });
  runFor(mesh, 60_000);
  order(mesh, { command: 'update', service: 's_web', change: { image: 'web:fix-80' } });
  runFor(mesh, 60_000);
  expect(behind(mesh, 8080)).toEqual(['shop:good-80']);
});

it.each(['the earlier file', 'a rollback', 'nothing'])(
  'after an undo and %s, the port belongs to its service again',
  (how) => {
    const mesh = start(service('web:one-80', 8080, RETURNS));
    deployFile(mesh, [service('web:bad-80', 8081, RETURNS)]);
    if (how === 'a rollback') order(mesh, { command: 'rollbackStack', stack: 's' });
    if (how === 'the earlier file') deployFile(mesh, [service('web:one-80', 8080, RETURNS)]);
    expect(() => begin(mesh, [SHOP], { stack: 't' })).toThrow(/belongs to service s_web/);
  },
);

it('status and the list of domains show what only the earlier release has', () => {
  const mesh = start(service('web:one-80', 8080, at('a.test')));
  deployFile(mesh, [service('web:bad-80', 8081, { ...at('b.test'), ...PAUSES })]);
  const state = stateOf(mesh.hosts[1]!);
  const parts = [
    { kind: 'port', name: '8080/tcp' },
    { kind: 'domain', name: 'a.test' },
  ];
  expect(overallStatus(state, 's').kept).toEqual([{ service: 's_web', parts }]);
  expect(listDomains(state).map(({ name, routes }) => [name, routes[0]?.isKept])).toEqual([
    ['a.test', true],
    ['b.test', undefined],
  ]);
});

it.each([{}, PAUSES])(
  'a port that a protected domain replaces stays closed, and the domain serves (%j)',
  (policy) => {
    const mesh = startWithRule(service('web:good-80', 8080, policy));
    deployFile(mesh, [service('web:bad-80', undefined, { ...at('a.test', 'staff'), ...policy })]);
    runFor(mesh, 30_000);
    expect([openPorts(mesh), routeAt(mesh, 'a.test')?.lock?.rule]).toEqual([[], 'staff']);
    expect(behindDomain(mesh, 'a.test')).toContain('web:good-80');
  },
);

it.each(['bad', 'next'])(
  'the port closes beside a new access rule while the migration %s runs, and afterwards',
  (migration) => {
    const web = (version: string, published?: number, rule?: string) =>
      service(`web:${version}-80`, published, {
        Labels: { ...at('a.test', rule).Labels, ...MIGRATED.Labels },
        ...RETURNS,
      });
    const mesh = startWithRule(service('migrate:good'), web('good', 8080));
    deployChecking(mesh, [service(`migrate:${migration}`), web('bad', undefined, 'staff')], () =>
      expect([routeAt(mesh, 'a.test')?.lock?.rule, openPorts(mesh)]).toEqual(['staff', []]),
    );
  },
);

it('a port that leads round no rule returns beside a new one', () => {
  const mesh = startWithRule(service('web:good-22', 2222, { ...at('a.test'), ...RETURNS }));
  deployFile(mesh, [service('web:bad-22', 2223, { ...at('a.test', 'staff'), ...RETURNS })]);
  runFor(mesh, 30_000);
  expect(behind(mesh, 2222)).toEqual(['web:good-22']);
});

it('a failed release that drops the rule and publishes the port does not expose the protected tasks', () => {
  const mesh = startWithRule(service('web:good-80', undefined, at('a.test', 'staff')));
  const open = service('web:bad-80', 8080, { Labels: { [DOMAIN_ACCESS_LABEL]: 'public' } });
  deployChecking(mesh, [open], () => expect(behind(mesh, 8080)).not.toContain('web:good-80'));
});

it('after an automatic rollback, the domain serves in place of port 80', () => {
  const mesh = start(service('web:good-80', 80, RETURNS), service('api:good-80'));
  deployFile(mesh, [
    service('web:bad-80', undefined, { ...at('a.test'), ...RETURNS }),
    service('api:good-80', undefined, at('b.test')),
  ]);
  runFor(mesh, 30_000);
  expect(behindDomain(mesh, 'a.test')).toEqual(['web:good-80']);
});

it('a restart after an automatic rollback keeps the port whose new owner fails', () => {
  const mesh = start(service('web:good-80', 8080, RETURNS));
  deployFile(mesh, [service('web:bad-80', 8081, RETURNS), service('edge:bad-80', 8080)]);
  runFor(mesh, 30_000);
  order(mesh, { command: 'update', service: 's_web', change: { force: true } });
  runFor(mesh, 40_000);
  expect(behind(mesh, 8080)).toEqual(['web:good-80']);
});

const PUBLIC = service('web:two-80', undefined, at('a.test', 'public'));

it('a good release that drops the rule opens no old task, and is public when its command returns', () => {
  const three = { Mode: { Replicated: { Replicas: 3 } } };
  const mesh = startWithRule(service('web:one-80', undefined, { ...at('a.test', 'staff'), ...three }));
  const eachLook = () => {
    if (!routeAt(mesh, 'a.test')?.lock) expect(behindDomain(mesh, 'a.test')).not.toContain('web:one-80');
  };
  expect(deployFile(mesh, [{ ...PUBLIC, ...three }], { ...YES, eachLook })).toBe(true);
  expect(routeAt(mesh, 'a.test')?.lock).toBeUndefined();
});

it('a file that only drops the rule applies at once, and a later failure does not bring it back', () => {
  const mesh = startWithRule(service('web:one-80', undefined, at('a.test', 'staff')));
  deployFile(mesh, [service('web:two-80', undefined, at('a.test', 'staff'))]);
  begin(mesh, [PUBLIC], YES);
  const check = () => expect(routeAt(mesh, 'a.test')?.lock).toBeUndefined();
  check();
  deployChecking(mesh, [service('web:bad-80', undefined, at('b.test', 'public'))], check);
  order(mesh, { command: 'rollback', service: 's_web' });
  check();
});

it.each(['a rollback', 'nothing'])(
  'after a failed release and %s, the working file drops the rule at once',
  (between) => {
    const mesh = startWithRule(service('web:two-80', undefined, at('a.test', 'staff')));
    deployFile(mesh, [service('web:bad-80', undefined, at('a.test', 'public'))], YES);
    if (between === 'a rollback') order(mesh, { command: 'rollback', service: 's_web' });
    runFor(mesh, 10_000);
    expect(routeAt(mesh, 'a.test')?.lock?.rule).toBe('staff');
    expect(deployFile(mesh, [PUBLIC], YES)).toBe(true);
    expect(routeAt(mesh, 'a.test')?.lock).toBeUndefined();
  },
);

it('a domain that cannot return without its former rule stays with its new owner', () => {
  const mesh = startWithRule(service('web:good-80', undefined, at('a.test', 'staff')));
  const inner = service('web:good-80', undefined, { Labels: { [DOMAIN_ACCESS_LABEL]: 'public' } });
  expect(deployFile(mesh, [inner, service('edge:good-80', undefined, at('a.test', 'public'))])).toBe(true);
  const { stays } = order<StackRollbackPlan>(mesh, { command: 'rollbackStack', stack: 's' });
  runFor(mesh, 10_000);
  expect(behindDomain(mesh, 'a.test')).toEqual(['edge:good-80']);
  expect(stays.map(({ why }) => why).join()).toContain('a.test had another access rule');
});

it.each([
  ['continue', undefined],
  ['pause', 'staff'],
] as const)('after a new task has recovered, failure_action %s leaves the rule %s', (FailureAction, rule) => {
  const crashing = new Set(['web:two-80']);
  const listens = { ports: [80], afterMs: 500 };
  const mesh = overlayMesh({
    image: (name) => (crashing.has(name) ? { listens, exitMs: 200, exitCode: 1 } : { listens }),
  });
  // The third replica fits on no host, so the update stays open.
  const file = (image: string, access: string) => {
    const web = service(image, undefined, { ...at('a.test', access), UpdateConfig: { FailureAction } });
    web.Mode = { Replicated: { Replicas: 3 } };
    web.UpdateConfig!.Parallelism = 0;
    web.TaskTemplate.Placement = { MaxReplicas: 1 };
    return [web];
  };
  const value = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
  order(mesh, { command: 'putObject', type: 'access-rule', name: 'staff', value });
  deployFile(mesh, file('web:one-80', 'staff'));
  begin(mesh, file('web:two-80', 'public'), YES);
  runFor(mesh, 5_000);
  crashing.clear();
  runFor(mesh, 60_000);
  expect(behindDomain(mesh, 'a.test')).toEqual(['web:two-80', 'web:two-80']);
  expect(routeAt(mesh, 'a.test')?.lock?.rule).toBe(rule);
});
