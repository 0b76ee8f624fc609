/** Networks are no part of a service's containers. */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { INTERNAL_NETWORK_OPTION } from '../../../../protocol/base/formats/labels.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../releases.ts';

it('a move to an internal network replaces no container', () => {
  const mesh = releaseMesh(1, { range: parseAddressRange('10.208.0.0/12')! });
  const host = mesh.hosts[0]!;
  const internal = { Target: 'back', DriverOpts: { [INTERNAL_NETWORK_OPTION]: 'true' } };
  const [before, after] = [{ Target: 'front' }, internal].map((network) => {
    release(mesh, host, [{ ...service('db:1'), Networks: [network] }]);
    runFor(mesh, 60_000);
    return running(host.engine).map(({ id }) => id);
  });
  expect(before).toHaveLength(1);
  expect(after).toEqual(before);
});
