/** A second failed release is reported with its own error. */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { serviceDetail } from '../../../../protocol/views/queries/services.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { deployFile, MIGRATED, overlayMesh, RETURNS, service, servicesIn } from './stack.ts';

function image(name: string) {
  if (name.includes('bad')) return { exitMs: 200, exitCode: 1, lastLine: `error of ${name}` };
  if (name.startsWith('migrate')) return { exitMs: 500, exitCode: 0 };
  return { listens: { ports: name.endsWith('-80') ? [80] : [], afterMs: 500 } };
}

function withVolume(spec: ServiceSpec): ServiceSpec {
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 's_files', Target: '/data' }];
  return spec;
}

it.each<[string, (tag: string) => ServiceSpec[]]>([
  ['a web server', (tag) => [service(`web:${tag}-80`, 8080)]],
  ['a web server that rolls back', (tag) => [service(`web:${tag}-80`, 8080, RETURNS)]],
  ['a service with a volume', (tag) => [withVolume(service(`web:${tag}-80`, 8080))]],
  ['a worker', (tag) => [service(`worker:${tag}`)]],
  ['a migration', (tag) => [service(`migrate:${tag}`), service('web:good-80', 8080, MIGRATED)]],
])('%s shows only the error of its last release', (_, file) => {
  const mesh = overlayMesh({ image });
  for (const tag of ['good', 'bad1', 'bad2']) {
    expect(deployFile(mesh, file(tag))).toBe(tag === 'good');
    runFor(mesh, 20_000);
  }
  const state = stateOf(mesh.hosts[0]!);
  const shown = [overallStatus(state, 's'), servicesIn(mesh).map((one) => serviceDetail(state, one))];
  const errors = JSON.stringify(shown).match(/(?<=error of \w+:)bad\d/g);
  expect([...new Set(errors)]).toEqual(['bad2']);
});
