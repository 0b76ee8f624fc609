/** Events name the caller of a command. */
import { expect, it } from 'vitest';
import { createEventMerger } from '../../../agent/features/gather/event-merger.ts';
import { parseMeshEvent } from '../../../agent/loop/events.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../protocol/base/input.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';
import { commandOk, runUntilTrue } from '../../../sim/mesh/mesh.ts';
import { addCore, type Core, createCores, feed, hand, rowsOf } from '../../../sim/script/cores.ts';
import { imagesOf, release, releaseMesh, shop } from '../mesh/releases.ts';
import { hostOf } from '../mesh/scenario.ts';

const web: ServiceSpec = { Name: 'web', TaskTemplate: { ContainerSpec: { Image: 'web:1' } } };

const told = ({ effects }: Core): MeshEvent[] =>
  effects.flatMap((effect) => (effect.kind === 'event' && effect.event.by !== null ? effect.event : []));

/** Gives the commands to the first of two hosts. */
function after(...commands: Command[]): [Core, Core] {
  const cores = createCores();
  const [a, b] = [addCore(cores, 'a', {}), addCore(cores, 'b', {})];
  hand(cores, a, b, rowsOf(b));
  for (const command of commands) {
    cores.now += 1_000;
    feed(cores, a, { kind: 'command', request: cores.now, command });
    hand(cores, b, a, rowsOf(a));
  }
  return [a, b];
}

it('each command has its own caller, whichever host reports the event first', () => {
  const [a, b] = after(
    { command: 'deploy', stack: null, services: [web], caller: 'alice' },
    { command: 'scale', service: 'web', replicas: 2 },
    { command: 'setHostLabels', host: 'b', set: { disk: 'ssd' }, remove: [], caller: 'bob' },
  );
  for (const hosts of [
    [a, b],
    [b, a],
  ]) {
    const story = createEventMerger();
    for (const [at, host] of hosts.entries()) for (const event of told(host)) story.add(event, String(at));
    expect(story.take().map(({ caller, text }) => [caller, text])).toEqual([
      ['alice', 'service web was deployed, by an operator on a (alice)'],
      [null, 'service web was changed (replicas), by an operator on a'],
      ['bob', 'the labels of b were changed, by an operator on a (bob)'],
    ]);
  }
});

it('an event of an older host has no caller', () => {
  const [a] = after({ command: 'deploy', stack: null, services: [web], caller: 'alice' });
  const [{ caller, ...older }] = told(a) as [MeshEvent];
  expect([parseMeshEvent({ ...older, caller }).caller, parseMeshEvent(older).caller]).toEqual([
    'alice',
    null,
  ]);
});

it.each([1, 2])('a release that has waited names the caller of its deploy, on each of %i hosts', (hosts) => {
  const mesh = releaseMesh(hosts);
  const until = (image: string) => runUntilTrue(mesh, 60_000, () => imagesOf(mesh, 'app').join() === image);
  release(mesh, hostOf(mesh, 1), shop('ok-1', '1', 1));
  until('app:1');
  commandOk(mesh, hostOf(mesh, 1), {
    command: 'deploy',
    stack: null,
    services: shop('ok-2', '2', 1),
    caller: 'alice',
  });
  until('app:2');
  for (const { agent } of mesh.hosts)
    expect(
      agent?.process.events.filter(({ kind, service }) => kind === 'service.updated' && service === 'app'),
    ).toMatchObject([{ caller: 'alice' }]);
});
