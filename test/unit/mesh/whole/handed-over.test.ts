/** A service keeps a network that a deploy gives to another one, and the two never meet there (rule C91). */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import { deployChecking, deployFile, on, PAUSES, reaches, service, servicesIn, start } from './stack.ts';

const db = service('db:one-5432', undefined, on('back'));
/** Both have one repository, so that their deploy is undone as a whole. */
const app =
  (name: string) =>
  (tag: string, network: string, more = {}) =>
    service(`app:${name}.${tag}-80`, undefined, { Name: `s_${name}`, ...on(network), ...more });
const [web, api] = [app('web'), app('api')];

const neverMeet = (mesh: Mesh): void => expect(reaches(mesh, 'app:web', 'app:api')).toBe(false);

describe.each<[string, ServiceSpec[]]>([
  ['a new service', []],
  ['a running service', [api('one', 'side')]],
])('if the network goes to %s', (_, others) => {
  const started = () => start(db, web('one', 'back'), ...others);

  it.each([
    ['good', 'bad'],
    ['bad', 'good'],
  ])('the old tasks have it throughout a deploy that is undone: web %s, api %s', (ofWeb, ofApi) => {
    const mesh = started();
    const look = (): void => {
      expect(reaches(mesh, 'app:web', 'db')).toBe(true);
      // An undone container has its networks until it has ended (rule L15).
      if (servicesIn(mesh).every(({ back }) => !back)) neverMeet(mesh);
    };
    expect(deployChecking(mesh, [db, web(ofWeb, 'front'), api(ofApi, 'back')], look)).toBe(false);
    expect(reaches(mesh, 'app:api', 'db')).toBe(false);
  });

  it('it passes once the deploy has worked', () => {
    const mesh = started();
    expect(deployChecking(mesh, [db, web('two', 'front'), api('two', 'back')], () => neverMeet(mesh))).toBe(
      true,
    );
    expect([reaches(mesh, 'app:web', 'db'), reaches(mesh, 'app:api', 'db')]).toEqual([false, true]);
  });

  it('a paused deploy keeps it, also when it is repeated', () => {
    const mesh = started();
    const file = (tag: string) => [db, web(tag, 'front', PAUSES), api('two', 'back', PAUSES)];
    for (const _ of [1, 2]) {
      expect(deployFile(mesh, file('bad'), { eachLook: () => neverMeet(mesh) })).toBe(false);
      expect(reaches(mesh, 'app:web.one', 'db')).toBe(true);
    }
    expect(deployFile(mesh, file('two'), { eachLook: () => neverMeet(mesh) })).toBe(true);
    runFor(mesh, 15_000);
    expect(reaches(mesh, 'app:web', 'db')).toBe(false);
  });
});
