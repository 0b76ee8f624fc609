import {
  generationRolledBackTo,
  isFallbackGeneration,
  isSlotFallingBack,
} from '../../protocol/auction/slots/rollout-rows.ts';
import { familiarImageName, withoutDigest } from '../../protocol/base/formats/image-name.ts';
import { claimId, slotService, splitClaimId } from '../../protocol/base/slot.ts';
import { hostPortsOf } from '../../protocol/model/services/read.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import { standIns } from './admitted.ts';
import type { Check } from './check.ts';

/** Running containers have the image and the host ports that their service asks for now. */
export const runsAsAsked: Check = {
  name: 'containers match their specification',
  when: 'eventually',
  source: 'rules P5, C1',
  look: (mesh: Mesh) => {
    const [first] = alive(mesh);
    if (!first) return [];
    const state = stateOf(first);
    const { services } = state;
    const older = new Set(
      [...services.values()].flatMap((service) =>
        standIns(state, service)
          .filter(({ row }) => row.group !== service.generation)
          .map(({ row }) => claimId(row.id, row.group)),
      ),
    );
    return alive(mesh).flatMap((host) =>
      [...host.engine.containers.values()]
        .filter(({ seen }) => seen.state === 'running' && !older.has(seen.claim))
        .flatMap(({ plan, seen }) => {
          const { slot, generation } = splitClaimId(seen.claim);
          const service = services.get(slotService(slot));
          // After a failed update the former version runs.
          if (!service || generationRolledBackTo(state, service, slot) === generation) return [];
          if (isSlotFallingBack(state, service, slot) && isFallbackGeneration(service, generation)) return [];
          const { spec } = service;
          const { Image: image } = spec.TaskTemplate.ContainerSpec;
          // a digest that became known later replaces no container
          if (plan.image !== image && familiarImageName(plan.image) !== withoutDigest(image))
            return [`${host.name}: ${seen.name} runs ${plan.image}, wanted ${image}`];
          const has = new Set(seen.ports.map((port) => port.published));
          const missing = hostPortsOf(spec).find(
            (port) => port.PublishedPort && !has.has(port.PublishedPort),
          );
          return missing ? [`${host.name}: ${seen.name} does not have port ${missing.PublishedPort}`] : [];
        }),
    );
  },
};
