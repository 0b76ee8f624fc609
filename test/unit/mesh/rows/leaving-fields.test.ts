/** Hosts of 0.8 require three fields that a later release may leave out. So readers must do without them. */

import { expect, it } from 'vitest';
import { decode } from '../../../../protocol/base/wire/codec.ts';
import { ALERT_JOURNAL } from '../../../../protocol/control/duties/alerts/journal.ts';
import { RECORD_KINDS } from '../../../../protocol/rows/records/index.ts';
import { entriesOf } from '../../../../protocol/rows/records/table.ts';
import { deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

it('a claim is written with `note` and `lateCrashes`, and read without them', () => {
  const mesh = readyMesh(1, { image: () => ({ exitMs: 500, exitCode: 1 }) });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  runFor(mesh, 5_000);
  const { table, services } = stateOf(hostOf(mesh, 1));
  const [claim] = entriesOf(table, 'claim', [...services.values()][0]!.slots[0]!);
  const written = Object(decode(claim!.row.body));
  expect(written).toMatchObject({ note: '', lastExit: { lateCrashes: [] } });
  const without = { ...written, note: undefined, lastExit: { ...written.lastExit, lateCrashes: undefined } };
  expect(RECORD_KINDS.claim.parse(without, '')).toEqual(claim!.body);
});

it("the journal of alerts is read without a problem's `by`", () => {
  const subject = { type: 'host', name: 'h2' };
  const problem = { key: 'k', kind: 'host-failed', severity: 'critical', subject, text: 't', command: 'c' };
  const members = [{ ...problem, isCause: true, isOver: false }];
  const incidents = [{ id: '1', number: 1, endedAt: null, isFlapping: false, isOfMinority: false, members }];
  expect(ALERT_JOURNAL.shape({ incidents, messages: [] }, '').incidents).toEqual(incidents);
});
