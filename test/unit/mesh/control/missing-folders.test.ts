/** Swarm starts no task on a missing folder, so Docker's clients get no empty one in its place (rule D6). */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { runningPlans } from '../../../../sim/engine/writers.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { ofKind } from '../findings.ts';
import { deploying, usersMesh } from '../users.ts';
import { hostsOf, mounting } from './system-folders.ts';

const PATH = '/srv/uploads';
const web = (settings = {}, mount = PATH) => mounting('web', [mount], settings);
const global: ServiceSpec = { ...web(), Mode: { Global: {} } };

/** What a host answers about the folder. An agent in a container cannot tell. */
type Answer = 'has' | 'lacks' | 'cannot tell' | 'silent';

function twoHosts() {
  const { mesh, tell, held } = usersMesh(2);
  function send(spec: ServiceSpec, answers: Answer[], more: object = { edit: 'new' }): string {
    const folders = mesh.hosts.flatMap(({ id: host }, at) =>
      answers[at] === 'silent'
        ? []
        : {
            host,
            mounts: answers[at] === 'has' ? [{ path: PATH, point: '/', type: 'ext4', isFile: false }] : [],
            stale: [],
            missing: answers[at] === 'lacks' ? [PATH] : [],
          },
    );
    return tell(deploying(null, [spec], { volumes: { found: {}, silent: [], folders }, ...more }));
  }
  return { send, held, tell, mesh };
}

it.each<[string, ServiceSpec, Answer[], string]>([
  ['no host has it', web(), ['lacks', 'lacks'], 'h1, h2'],
  ['only a silent host may have it', web(), ['lacks', 'silent'], 'h1'],
  ['its constraints rule out the host that has it', web({ host: 'h2' }), ['has', 'lacks'], 'h2'],
  ['one host of a global service lacks it', global, ['has', 'lacks'], 'h2'],
])('a service with a new writable folder is refused if %s', (_, spec, answers, hosts) => {
  expect(twoHosts().send(spec, answers)).toMatch(ofKind('folders', PATH, `on ${hosts}`, 'mkdir'));
});

it.each<[string, ServiceSpec, Answer[]]>([
  ['one host has it', web(), ['lacks', 'has']],
  ['a host cannot tell', web(), ['lacks', 'cannot tell']],
  ['it only reads the folder', web({}, `${PATH}:ro`), ['lacks', 'lacks']],
])('a service is accepted if %s', (_, spec, answers) => {
  expect(twoHosts().send(spec, answers)).toBe('');
});

it('a global service needs no folder on a drained host', () => {
  const { send, tell, mesh } = twoHosts();
  expect(tell({ command: 'setAvailability', host: mesh.hosts[1]!.id, availability: 'drain' })).toBe('');
  expect(send(global, ['has', 'lacks'])).toBe('');
});

it('a service may share a folder whose data is on a host that does not answer', () => {
  const { send, mesh } = twoHosts();
  expect(send(mounting('api', [PATH], { host: 'h2' }), ['lacks', 'has'])).toBe('');
  runFor(mesh, 10_000);
  expect(send(web(), ['lacks', 'silent'])).toBe('');
});

it('a compose file creates the folder, and a Docker client may then update the service', () => {
  const { send, held } = twoHosts();
  expect(send(global, ['lacks', 'lacks'], {})).toBe('');
  const { id, version } = held('web')!;
  const updated = { ...web({ image: 'web:2' }), Mode: global.Mode };
  expect(send(updated, ['has', 'lacks'], { edit: { id, version, isRollback: false } })).toBe('');
});

describe('a host that lacks the folder, and gets a task of a global service later,', () => {
  function late(answer: Answer, more?: object) {
    const two = twoHosts();
    const { id: host, engine } = two.mesh.hosts[1]!;
    engine.lacks.add(`path:${PATH}`);
    two.tell({ command: 'setAvailability', host, availability: 'drain' });
    expect(two.send(global, [answer, 'silent'], more)).toBe('');
    two.tell({ command: 'setAvailability', host, availability: 'active' });
    function runners(): string[] {
      runFor(two.mesh, 70_000);
      return hostsOf(two.mesh, 'web');
    }
    return { ...two, engine, runners };
  }

  it('waits for the folder, also after an update', () => {
    const { mesh, send, held, engine, runners } = late('has');
    expect(runners()).toEqual(['h1']);
    expect(JSON.stringify(overallStatus(stateOf(mesh.hosts[0]!)))).toContain(
      `copy the files of ${PATH} to h2`,
    );
    const { id, version } = held('web')!;
    const updated = { ...web({ image: 'web:2' }), Mode: global.Mode };
    expect(send(updated, ['has', 'lacks'], { edit: { id, version, isRollback: false } })).toBe('');
    expect(runners()).toEqual(['h1']);
    expect(runningPlans(mesh.hosts[0]!.engine).map(({ image }) => image)).toEqual(['web:2']);
    engine.lacks.clear();
    expect(runners()).toEqual(['h1', 'h2']);
  });

  it('creates it for a compose file', () => {
    expect(late('has', {}).runners()).toEqual(['h1', 'h2']);
  });

  it('creates it if the agents cannot see the folders of their hosts', () => {
    expect(late('cannot tell').runners()).toEqual(['h1', 'h2']);
  });
});
