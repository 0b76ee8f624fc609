import { AUTOSCALE_GROUP } from '../../protocol/model/services/autoscale.ts';
import { readService } from '../../protocol/model/services/read.ts';
import { VERDICTS_GROUP } from '../../protocol/model/services/releases/record.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOfOrigin } from '../../protocol/rows/records/table.ts';
import { stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/** A write stamps only the groups that it changes. So scaling starts no new generation. */
export const scaleChangesModeOnly: Check = {
  name: 'a write stamps only the groups it changes',
  when: 'anytime',
  source: 'rules R2, C1',
  look: () => [],
  answered: (_mesh, _memory, { host, command, result, isAlone, metaBefore, diskBefore }) => {
    if (command.command !== 'scale' || !result.ok || !isAlone || !host.agent) return [];
    return (
      entriesOfOrigin(stateOf(host).table, host.id)
        .filter(({ row }) => row.kind === 'service' && row.seq > metaBefore.seq && row.group !== 'Mode')
        // The host may judge an open deploy before it answers, as when a count of 0 ends it (rule C24).
        .filter(({ row }) => row.group !== VERDICTS_GROUP)
        // A new minimum keeps the count of an autoscaled service, which may need a row (rule U23).
        .filter(
          ({ row }) => row.group !== AUTOSCALE_GROUP || !readService(stateOf(host).table, row.id)?.autoscale,
        )
        // After a lost store a host gets back its old rows, with numbers that it has not reached again yet.
        .filter(({ row }) => !diskBefore.includes(` ${rowKey(row)} ${row.seq}`))
        .map(({ row }) => `${host.name}: scale ${command.service} wrote ${row.group}`)
    );
  },
};
