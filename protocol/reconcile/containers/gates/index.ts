/** All gates, in the order in which they are asked. To add a gate, write its file and list it here. */

import type { State } from '../../../base/state.ts';
import { dataHomeGate } from './data.ts';
import { scheduleGate } from './due.ts';
import { duplicateServiceGate } from './duplicate-service.ts';
import { configsAndSecretsGate } from './files.ts';
import { formerRunGate } from './former-run.ts';
import type { GateVerdict, PendingStart, StartGate } from './gate.ts';
import { joinedContainersGate } from './joined.ts';
import { freeExclusiveResourcesGate } from './make-way.ts';
import { overlayGate } from './network.ts';
import { oldWriterGate } from './old-writer.ts';
import { shutdownGate } from './shutdown.ts';
import { failoverGate } from './standby.ts';
import { stopFirstGate } from './stop-first.ts';
import { stillStoppingGate } from './stopping.ts';
import { volumeMayExistGate } from './unheard-data.ts';
import { volumeTakenOverGate } from './volume-handover.ts';

/** The last two gates have old containers stopped, so every other gate stands before them. */
const GATES: StartGate[] = [
  shutdownGate,
  scheduleGate,
  overlayGate,
  dataHomeGate,
  failoverGate,
  oldWriterGate,
  volumeMayExistGate,
  duplicateServiceGate,
  joinedContainersGate,
  configsAndSecretsGate,
  volumeTakenOverGate,
  formerRunGate,
  stillStoppingGate,
  stopFirstGate,
  freeExclusiveResourcesGate,
];

/** Returns the verdict of the first gate that does not let the task pass. */
export function checkStartGates(state: State, start: PendingStart): GateVerdict {
  for (const gate of GATES) {
    const verdict = gate(state, start);
    if (verdict !== 'go') return verdict;
  }
  return 'go';
}
