import { expect, it } from 'vitest';
import { defaultCoreConfig } from '../../../../protocol/base/config.ts';
import { MAX_REPLICAS } from '../../../../protocol/base/formats/spec.ts';
import { slotOf } from '../../../../protocol/base/slot.ts';
import { formatStamp, hlcFromWall } from '../../../../protocol/base/time.ts';
import { checkSpec } from '../../../../protocol/model/services/check.ts';
import { rowSizeFault } from '../../../../protocol/rows/records/write.ts';
import { command, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

it('the number of replicas is limited to what one row of an update can list', () => {
  const id = formatStamp(hlcFromWall(Date.UTC(2026, 0)), 'a'.repeat(52));
  const slots = Array.from({ length: MAX_REPLICAS }, (_, index) => slotOf(id, index + 1));
  expect(
    rowSizeFault(defaultCoreConfig().tunables, 'update', { generation: id + id, slots, floor: id + id }),
  ).toBe(null);
  expect(checkSpec(serviceSpec('web', MAX_REPLICAS))).toHaveProperty('spec');
  expect(checkSpec(serviceSpec('web', MAX_REPLICAS + 1))).toHaveProperty('why');
});

it('a service is refused if it does not fit into its rows together with its digest', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const { maxBodyBytes } = stateOf(host).config.tunables;
  const answers = [300, 100].map((spareBytes) => {
    const spec = serviceSpec(`web${spareBytes}`, 1);
    const halfBytes = (maxBodyBytes - spareBytes) / 2;
    spec.TaskTemplate.ContainerSpec = {
      Image: 'web',
      Env: ['A', 'B'].map((name) => name.padEnd(halfBytes, '=')),
    };
    const tags = { web: { digest: `sha256:${'1'.repeat(64)}` } };
    const answer = command(mesh, host, { command: 'deploy', stack: null, services: [spec], tags });
    runFor(mesh, 1_000);
    return answer.result?.ok;
  });
  expect(answers).toEqual([true, false]);
  expect([...stateOf(host).services.values()].map(({ name }) => name)).toEqual(['web300']);
});
