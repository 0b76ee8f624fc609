/** A port goes to its new service only once that service answers (rule C91). */

import { expect, it } from 'vitest';
import type { Command } from '../../../../protocol/base/input.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import {
  begin,
  behind,
  deployFile,
  namesIn,
  needs,
  order,
  PAUSES,
  reaches,
  service,
  start,
} from './stack.ts';

it.each(['tcp', 'udp'] as const)('a service with a %s port is renamed', (Protocol) => {
  const EndpointSpec = { Ports: [{ PublishedPort: 8080, TargetPort: 3000, Protocol }] };
  const named = (name: string) =>
    service(`${name}:good${Protocol === 'tcp' ? '-3000' : ''}`, undefined, { EndpointSpec });
  const mesh = start(named('web'));
  expect(deployFile(mesh, [named('app')])).toBe(true);
  expect(namesIn(mesh)).toEqual(['s_app']);
});

it('a new owner that listens on another port gets nothing', () => {
  const mesh = start(service('web:good-80', 8080));
  const EndpointSpec = { Ports: [{ PublishedPort: 8080, TargetPort: 80 }] };
  expect(deployFile(mesh, [service('app:good-3000', undefined, { EndpointSpec })])).toBe(false);
  expect(behind(mesh, 8080)).toEqual(['web:good-80']);
});

it.each<Command>([
  { command: 'stop', names: ['s_app'] },
  { command: 'scale', service: 's_app', replicas: 0 },
  { command: 'removeServices', services: ['s_app'] },
])('the old service serves on after $command of its successor', (what) => {
  const mesh = start(service('web:good-80', 8080));
  begin(mesh, [service('app:good-80', 8080)]);
  runFor(mesh, 3_000);
  order(mesh, what);
  runFor(mesh, 120_000);
  expect(behind(mesh, 8080)).toEqual(['web:good-80']);
});

it('the fix for a failed rename gets the port, even without --prune', () => {
  const mesh = start(service('web:good-80', 8080));
  deployFile(mesh, [service('app:bad-80', 8080, PAUSES)]);
  expect(deployFile(mesh, [service('app:fix-80', 8080)], { prune: false })).toBe(true);
  expect([namesIn(mesh), behind(mesh, 8080)]).toEqual([['s_app'], ['app:fix-80']]);
});

it('the fix for a failed new owner gets the port, even with --only', () => {
  const mesh = start(service('web:good-80', 8080));
  deployFile(mesh, [service('web:good-80'), service('edge:bad-80', 8080, PAUSES)]);
  const only = { prune: false, named: ['s_edge'], alsoInFile: ['s_web'] };
  expect(deployFile(mesh, [service('edge:fix-80', 8080)], only)).toBe(true);
  expect(behind(mesh, 8080)).toEqual(['edge:fix-80']);
});

it('a kept service keeps the pruned service that it depends on', () => {
  const mesh = start(service('cache:good-6379'), service('web:good-80', 8080, needs('cache')));
  deployFile(mesh, [service('app:bad-80', 8080)]);
  expect(reaches(mesh, 'web', 'cache')).toBe(true);
});
