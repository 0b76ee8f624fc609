import { expect, it } from 'vitest';
import { encode } from '../../../../protocol/base/wire/codec.ts';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../../../protocol/rows/records/claim.ts';
import type { RowEntry } from '../../../../protocol/rows/records/kind.ts';
import { signRow } from '../../../../protocol/rows/records/sign.ts';
import { entriesOf, entryOf, rowIds } from '../../../../protocol/rows/records/table.ts';
import { createCrypto, MESH } from '../../../../sim/machine/crypto.ts';
import { cutPower, type Host } from '../../../../sim/machine/host.ts';
import { deploy, runFor, runUntilTrue, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { receive } from '../../../../sim/network/fabric.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const claimsOf = (host: Host): RowEntry<ClaimBody>[] => {
  const { table } = stateOf(host);
  return rowIds(table, 'claim').flatMap((slot) => entriesOf(table, 'claim', slot));
};

it('a bid rises to a higher term when it hears of a masked holder of the same term (rule C2)', () => {
  const mesh = readyMesh(3, { image: () => ({ missing: true }) });
  const [a, b, c] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  cutPower(b);
  runUntilTrue(mesh, 20_000, () => hostState(stateOf(a), b.id) === 'failed');
  runFor(mesh, 5_000);
  deploy(mesh, a, serviceSpec('web', 1));
  // Let each start fail, so that hosts bid again with claims that ran before.
  const ownBid = (): RowEntry<ClaimBody> | undefined =>
    claimsOf(a).find(({ row, body }) => row.origin === a.id && body.run === CLAIM_PHASE.bidding && body.ran);
  runUntilTrue(mesh, 60_000, () => ownBid() !== undefined);
  const bid = ownBid()!;
  const { term } = bid.body;
  const { boot, engineStart } = entryOf(stateOf(a).table, 'host', b.id, 'self', b.id)!.body;
  const held = signRow(createCrypto('h2'), MESH, {
    ...bid.row,
    origin: b.id,
    seq: 1_000,
    body: encode({ ...bid.body, run: CLAIM_PHASE.healthy, boot, engineStart }),
  });
  receive(a, c.id, { type: 'rows', how: 'repair', rows: [held] });
  const begun = (): RowEntry<ClaimBody>[] =>
    [a, c].flatMap((host) =>
      claimsOf(host).filter(
        // The claim may have failed already, since the image is missing.
        ({ row, body }) => row.origin === host.id && body.run !== CLAIM_PHASE.bidding && body.term >= term,
      ),
    );
  runUntilTrue(mesh, 20_000, () => begun().length > 0);
  expect(begun().map(({ body }) => body.term)).toEqual([term + 1]);
});
