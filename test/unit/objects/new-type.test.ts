/** Types that this file declares, as a feature would, in whole meshes (rules O1, O2). */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Command } from '../../../protocol/base/input.ts';
import { object, text } from '../../../protocol/base/wire/shape.ts';
import { hostState, labelsOf } from '../../../protocol/membership/verdict/view.ts';
import { OBJECT_TYPES } from '../../../protocol/model/objects/index.ts';
import { loadObject, loadObjects, objectsNamed } from '../../../protocol/model/objects/store.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../../../protocol/model/objects/type.ts';
import { saveAcmeDocumentCommand } from '../../../protocol/network/domains/documents.ts';
import { rowIds as storedIds } from '../../../protocol/rows/records/table.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import {
  addHost,
  command,
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, starts } from '../mesh/scenario.ts';

type Type = ObjectType<{ url: string }>;
const note: Type = {
  type: 'note',
  shape: object({ url: text(100_000) }),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: true,
  most: 2,
};
const title: Type = { ...note, type: 'title', equalNames: 'older', wakes: 'services' };
const hook: Type = { ...note, type: 'hook', sealedFor: (state, host) => 'hooks' in labelsOf(state, host) };
const ADDED = [note, title, hook];

beforeAll(() => void OBJECT_TYPES.push(...ADDED));
afterAll(() => void OBJECT_TYPES.splice(-ADDED.length));

const putting = ({ type }: Type, name: string, url: unknown): Command => ({
  command: 'putObject',
  type,
  name,
  value: { url },
});
const removing = ({ type }: Type, name: string): Command => ({ command: 'removeObject', type, name });
const urlOn = (host: Host, type: Type, name = 'a'): string | null =>
  loadObject(stateOf(host), type, name)?.url ?? null;
const untilAll = (mesh: Mesh, type: Type, url: string | null): unknown =>
  runUntilTrue(mesh, 60_000, () => mesh.hosts.every((host) => urlOn(host, type) === url));

describe.each([note, hook])('an object of the new type $type', (type) => {
  it('is made, changed and removed from any host, runs nothing, and leaves no row', () => {
    const mesh = readyMesh(2);
    const [first, second] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    commandOk(mesh, first, putting(type, 'a', 'one'));
    untilAll(mesh, type, 'one');
    commandOk(mesh, second, putting(type, 'a', 'two'));
    untilAll(mesh, type, 'two');
    expect(objectsNamed(stateOf(first), type, 'a')).toHaveLength(1);
    expect(loadObjects(stateOf(first), type)).toMatchObject([{ name: 'a', value: { url: 'two' } }]);
    expect(loadObjects(stateOf(first), title)).toEqual([]);
    expect(commandOk(mesh, first, putting(type, 'a', 'two')).result).toMatchObject({
      kept: { unchanged: true },
    });
    commandOk(mesh, first, removing(type, 'a'));
    untilAll(mesh, type, null);
    runUntilTrue(mesh, 400_000, () => storedIds(stateOf(second).table, 'service').length === 0);
    expect(starts(mesh)).toBe(0);
  });
});

it('lets each type choose between equal names after a partition, and a removal ends both', () => {
  const mesh = readyMesh(2);
  const [first, second] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  split(mesh, [first], [second]);
  for (const host of [first, second])
    for (const type of ADDED) commandOk(mesh, host, putting(type, 'a', host.name));
  heal(mesh);
  untilAll(mesh, title, 'h1');
  for (const type of [note, hook]) untilAll(mesh, type, 'h2');
  for (const type of ADDED) {
    expect(loadObjects(stateOf(first), type)).toHaveLength(1);
    commandOk(mesh, first, removing(type, 'a'));
    untilAll(mesh, type, null);
  }
});

it('seals content for the hosts that the type names, newcomers included, and for no former reader', () => {
  const mesh = readyMesh(3, { workers: ['h3'] });
  const [first, second, worker] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  commandOk(mesh, first, putting(hook, 'a', 'opensesame'));
  runFor(mesh, 10_000);
  expect(loadObjects(stateOf(worker), hook)).toMatchObject([{ name: 'a', value: null }]);
  for (const { body } of stateOf(worker).table.rows.values())
    expect(String.fromCharCode(...body)).not.toContain('opensesame');
  cutPower(first);
  first.isGone = true;
  runUntilTrue(mesh, 20_000, () => hostState(stateOf(second), first.id) === 'failed');
  expect(commandOk(mesh, second, { command: 'removeHost', host: 'h1' }).result).toMatchObject({
    data: { secrets: ['the hook a'] },
  });
  const joiner = addHost(mesh);
  commandOk(mesh, second, { command: 'setHostLabels', host: 'h3', set: { hooks: '' }, remove: [] });
  runUntilTrue(mesh, 30_000, () => [joiner, worker].every((host) => urlOn(host, hook) === 'opensesame'));
  commandOk(mesh, second, { command: 'setHostLabels', host: 'h3', set: {}, remove: ['hooks'] });
  commandOk(mesh, second, putting(hook, 'a', 'other'));
  runFor(mesh, 10_000);
  expect([urlOn(joiner, hook), urlOn(worker, hook)]).toEqual(['other', null]);
});

it('evaluates services again only for a type that wakes them, and not for the steps of a certificate order', () => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 2));
  atRest(mesh, 20_000, 5_000);
  const wakes = (wanted: Command): boolean[] => {
    const rests = () => mesh.hosts.map((host) => [...stateOf(host).atRest.values()][0]);
    const before = rests();
    expect(before).not.toContain(undefined);
    commandOk(mesh, hostOf(mesh, 1), wanted);
    return rests().map((rest, at) => rest !== before[at]);
  };
  const order = {
    authority: 'https://ca.test',
    account: 'a',
    key: 'k',
    url: null,
    refusals: 0,
    breaks: 0,
    at: 0,
    fault: null,
    challenge: undefined,
    limitedUntil: 0,
    failingSince: undefined,
    replaces: undefined,
  };
  for (const tries of [1, 2, 3])
    expect(wakes(saveAcmeDocumentCommand('order', 'shop.test', { ...order, tries }))).toEqual([false, false]);
  expect(wakes(putting(hook, 'a', 'one'))).toEqual([false, false]);
  expect(wakes(putting(title, 'a', 'one'))).toEqual([true, true]);
  expect(wakes(removing(title, 'a'))).toEqual([true, true]);
});

it('refuses bad input in one line, and writes nothing', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const refusal = (wanted: Command): string => {
    const answer = command(mesh, host, wanted);
    runUntilTrue(mesh, 2_000, () => answer.result !== null);
    return answer.result?.ok === false ? answer.result.failure.message : 'accepted';
  };
  expect(refusal(putting(note, 'a b', 'x'))).toMatch("'a b' is not a valid note name: use letters");
  expect(refusal(putting(note, 'a', 5))).toMatch('note a: url: expected text');
  expect(refusal(putting(hook, 'a', 'x'.repeat(70_000)))).toMatch(
    /hook a: Object has \d+ bytes, at most \d+ are allowed/,
  );
  expect(refusal(putting({ ...note, type: 'later' }, 'a', 'x'))).toMatch(
    "does not support objects of type 'later'",
  );
  expect(refusal(removing({ ...note, type: 'secret' }, 'a'))).toMatch('a secret has commands of its own');
  expect(refusal(removing(note, 'a'))).toMatch('no such note');
  expect(storedIds(stateOf(host).table, 'service')).toEqual([]);
  for (const name of ['a', 'b']) commandOk(mesh, host, putting(note, name, 'x'));
  expect(refusal(putting(note, 'c', 'x'))).toBe('a mesh can have at most 2 notes: remove some');
  expect(refusal(putting(note, 'b', 'y'))).toBe('accepted');
});
