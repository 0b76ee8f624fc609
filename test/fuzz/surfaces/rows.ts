/**
 * Rows with a valid signature of a member, through the merge, the core's steps and the queries of the API.
 */
import * as fc from 'fast-check';
import type { Random } from '../../../protocol/base/random.ts';
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import { decodeRow, encodeRow } from '../../../protocol/gossip/validate.ts';
import { type Row, rowKey } from '../../../protocol/rows/records/row.ts';
import { signRow } from '../../../protocol/rows/records/sign.ts';
import { chance } from '../../../sim/faults/draws.ts';
import { createCrypto, hostIdOf, MESH } from '../../../sim/machine/crypto.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { pick } from '../../../sim/run/event.ts';
import { HOSTS } from '../../laws/bodies.ts';
import { ALL_KINDS, wildRows } from '../../laws/rows.ts';
import { MADE, specWith } from '../../unit/services/option-values.ts';
import { examine, openHost, pass, post } from '../host.ts';
import { donorsOf, mutate, mutateBytes, mutateText } from '../mutate.ts';
import { PEERS, SAMPLE } from '../sample.ts';
import { refused, type Surface } from '../surface.ts';

const KEYS = new Map([...PEERS, 'h1'].map((name) => [hostIdOf(name), createCrypto(name)]));
const MEMBERS = [...KEYS.keys()];

/** The rows of the laws have every kind and field. Here the members of the sample write them. */
const ofMembers = (text: string): string =>
  HOSTS.reduce((all, id, at) => all.replaceAll(id, MEMBERS[at]!), text);
const samples = await fc.sample(wildRows(ALL_KINDS, 1), { seed: 1, numRuns: 200 });
const drawn = samples.flat().map((row) => ({
  ...row,
  id: ofMembers(row.id),
  group: ofMembers(row.group),
  origin: ofMembers(row.origin),
}));

const template = SAMPLE.rows.find(({ group }) => group === 'TaskTemplate')!;
const options = Object.entries(MADE).map(([key, [value]]) => ({
  ...template,
  body: encode({ writes: 9, value: specWith({ [key]: value }).TaskTemplate }),
}));

/** Objects and revocations are few among the sample's rows, so they are a family of their own too. */
const rare = SAMPLE.rows.filter(({ kind, group }) => kind === 'revocation' || group === 'Object');

const FAMILIES = [SAMPLE.rows, drawn, options, rare].map((all) =>
  all.map((row) => ({ row, body: decode(row.body) })),
);
type ObjectBody = { value: { content: Uint8Array } };
const contentOf = (body: unknown): unknown => decode((body as ObjectBody).value.content);
const isObject = ({ row, body }: { row: Row; body: unknown }): boolean =>
  row.group === 'Object' && (body as ObjectBody).value != null;

const SAMPLES = FAMILIES.flat();
const DONORS = donorsOf(
  SAMPLES.map((sample) => (isObject(sample) ? [sample.body, contentOf(sample.body)] : sample.body)),
);
const NOW = Math.max(...SAMPLE.rows.map(({ hlc }) => hlc));

/**
 * The content of an object is encoded once more, so a change of the body alone would seldom reach its fields.
 */
function withChangedContent(random: Random, body: ObjectBody): ObjectBody {
  const content = encode(mutate(random, contentOf(body), DONORS));
  return { ...body, value: { ...body.value, content } };
}

function make(random: Random, index: number): Uint8Array {
  const { row: sample, body } = pick(random, FAMILIES[pick(random, [0, 0, 0, 0, 1, 2, 3])]!);
  const row: Row = { ...sample, epoch: 1, seq: 1_000 + index, hlc: NOW + index };
  if (isObject({ row, body }) && chance(random, 0.6))
    row.body = encode(withChangedContent(random, body as ObjectBody));
  else if (chance(random, 0.8)) row.body = encode(mutate(random, body, DONORS));
  if (chance(random, 0.03)) row.body = mutateBytes(random, row.body);
  // A row with the host's own key makes it begin a new epoch or leave, so few rounds should have one.
  if (chance(random, row.origin === hostIdOf('h1') ? 0.97 : 0.05)) row.origin = hostIdOf(pick(random, PEERS));
  for (const key of ['kind', 'id', 'group'] as const) {
    if (chance(random, 0.03)) row[key] = pick(random, SAMPLE.rows)[key];
    if (chance(random, 0.03)) row[key] = mutateText(random, row[key]);
  }
  for (const key of ['hlc', 'epoch', 'seq'] as const)
    if (chance(random, 0.01)) row[key] = pick(random, [0, 2, 2 ** 32, Number.MAX_SAFE_INTEGER]);
  return encodeRow(signRow(KEYS.get(row.origin)!, MESH, row));
}

export const surface: Surface = {
  round: 200,
  make,
  open() {
    const host = openHost();
    return {
      give(input) {
        let row: Row;
        try {
          row = decodeRow(input, 65_536);
        } catch (error) {
          return refused((error as Error).message);
        }
        const how = input.length % 2 ? 'flood' : 'repair';
        post(host, { kind: 'message', from: hostIdOf('h2'), message: { type: 'rows', how, rows: [row] } });
        pass(host, 6);
        return stateOf(host).table.rows.get(rowKey(row))?.sig === row.sig;
      },
      finish: () => examine(host),
    };
  },
};
