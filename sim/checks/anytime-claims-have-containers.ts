import { slotService } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { type Check, remembering } from './check.ts';
import { isWell, overdue } from './steady.ts';
import { begun, runningOn } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** Time for an event of the engine, or for the list of containers after a start. */
const KNOWN_MS = 8_000;

/** A claim that is marked healthy has a running container, with the address that the claim names. */
export const claimsHaveContainers: Check = {
  name: 'no healthy claim without its container',
  when: 'anytime',
  source: 'rules P4, C4',
  look: (mesh, memory) => {
    const hollow = begun(mesh)
      // Before its first list of containers, as after a boot, an agent cannot know what runs.
      .filter(
        ({ host, state }) => isWell(host) && state.local.hasInventory && state.commands.readOnly === null,
      )
      .flatMap(({ host, state }) => {
        const up = new Map(runningOn(host).map((seen) => [seen.name, seen]));
        return (
          claimsOfHost(state, host.id)
            .filter(({ body }) => body.run === CLAIM_PHASE.healthy && !body.finished)
            // If the store has lost the rows of a service, the host must wait for other hosts to send them.
            .filter(({ row }) => state.services.has(slotService(row.id)))
            // Other hosts ignore claims of an earlier boot (rule C4). Such claims stay until the host knows
            // which host took over.
            .filter(({ body }) => body.boot === state.facts.boot && body.engineStart === engineStart(state))
            .filter(({ body }) => {
              const seen = up.get(body.container ?? '');
              return !seen || (seen.address ?? null) !== body.address || seen.health === 'unhealthy';
            })
            .map(
              ({ row, body }) =>
                `${host.name} claims ${row.id}, but ${body.container} does not run like that`,
            )
        );
      });
    return overdue(mesh, memory, recall(memory), hollow, KNOWN_MS);
  },
};

const engineStart = (state: State): string | undefined => state.local.engine?.startId;
