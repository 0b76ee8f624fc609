/** All gates, in the order in which they are asked. To add a gate, write its file and list it here. */

import type { State } from '../../../base/state.ts';
import { data } from './data.ts';
import { due } from './due.ts';
import { files } from './files.ts';
import { formerRun } from './former-run.ts';
import type { Gate, Start, Verdict } from './gate.ts';
import { heir } from './heir.ts';
import { joined } from './joined.ts';
import { makeWay } from './make-way.ts';
import { network } from './network.ts';
import { oldWriter } from './old-writer.ts';
import { shutdown } from './shutdown.ts';
import { standby } from './standby.ts';
import { stopFirst } from './stop-first.ts';
import { stopping } from './stopping.ts';
import { twin } from './twin.ts';
import { unheardData } from './unheard-data.ts';

/** The last two gates have old containers stopped, so every other gate stands before them. */
const GATES: Gate[] = [
  shutdown,
  due,
  network,
  data,
  standby,
  oldWriter,
  unheardData,
  twin,
  joined,
  files,
  heir,
  formerRun,
  stopping,
  stopFirst,
  makeWay,
];

/** Returns the verdict of the first gate that does not let the task pass. */
export function passGates(state: State, start: Start): Verdict {
  for (const gate of GATES) {
    const verdict = gate(state, start);
    if (verdict !== 'go') return verdict;
  }
  return 'go';
}
