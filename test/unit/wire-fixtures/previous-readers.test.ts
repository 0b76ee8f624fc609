/**
 * The content of a service's row is opaque to the parser of rows. So the previous release's own readers get
 * the services, the backup and the answer to a call that today's hosts have written.
 */

import { beforeAll, describe, expect, it } from 'vitest';
import { stackDefinition } from '../../../agent/data/backups/definition.ts';
import { stateForFile } from '../../../agent/data/backups/desired-state.ts';
import type * as backups from '../../../agent/data/mesh-backup/request.ts';
import type * as calls from '../../../agent/data/volumes/call-writers.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  DOMAINS_LABEL,
  RUNS_SERVER_OF_LABEL,
  VOLUME_DATA_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import type { State } from '../../../protocol/base/state.ts';
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import { copyState } from '../../../protocol/control/commands/copy-state.ts';
import type * as types from '../../../protocol/model/objects/index.ts';
import { OBJECT_TYPES } from '../../../protocol/model/objects/index.ts';
import type * as objects from '../../../protocol/model/objects/store.ts';
import { loadObjects } from '../../../protocol/model/objects/store.ts';
import * as facts from '../../../protocol/model/services/deploy-facts.ts';
import type * as services from '../../../protocol/model/services/read.ts';
import { storeUnsentSettings } from '../../../protocol/model/services/unsent.ts';
import { beginCommandWrites } from '../../../protocol/model/services/write.ts';
import { setAccessRuleCommands } from '../../../protocol/network/domains/access/rules.ts';
import { nodeVersion } from '../../../protocol/views/swarm/nodes.ts';
import { type Mesh, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { hasPreviousSources, loadPrevious, PREVIOUS } from '../../previous.ts';
import { at, begin, needs, on, order, PAUSES, service, start, YES } from '../mesh/whole/stack.ts';

const variablesOf = (copy: string) => ({
  set: ['TOKEN'],
  unset: [],
  entries: [],
  untrackedFiles: [{ path: '.env', copy, names: ['TOKEN'] }],
  filled: [{ name: 'TOKEN', textHash: 'abc', from: 2, to: 9 }],
});

function worker(): ServiceSpec {
  const spec = service('worker:good', undefined, needs('missing'));
  const Mounts = [
    { Type: 'volume', Target: '/store', VolumeOptions: { Labels: { [VOLUME_DATA_LABEL]: 'true' } } },
  ];
  Object.assign(spec.TaskTemplate.ContainerSpec, { Mounts, Labels: { [RUNS_SERVER_OF_LABEL]: 's_db' } });
  return spec;
}

/** The mesh has private domains and revoked invites, and its last deploy pauses in a network's handover. */
function playMesh(): Mesh {
  const db = service('db:one-5432', undefined, {
    ...on('back'),
    Labels: { [DOMAINS_LABEL]: 'a.test:80/open' },
  });
  const mesh = start(db, service('web:one-80', undefined, on('back')));
  const state = () => stateOf(mesh.hosts[0]!);
  const rule = setAccessRuleCommands(state(), { name: 'staff', allow: ['192.0.2.0/24'] }, undefined);
  for (const command of 'commands' in rule ? rule.commands : []) order(mesh, command);
  for (const [stack, name] of Object.entries({ above: 'a.test', gone: 'b.test' }))
    begin(mesh, [service('site:one-80', undefined, { Name: `${stack}_site`, ...at(name, 'staff') })], {
      stack,
      ...YES,
    });
  runFor(mesh, 20_000);
  order(mesh, { command: 'removeStack', stack: 'gone' });
  const version = nodeVersion(state(), state().identity.mesh);
  order(mesh, { command: 'editCluster', labels: {}, rotated: ['worker'], version });
  order(mesh, { command: 'putObject', type: 'removed-invite', name: 'leaked', value: { expiresAt: 4e12 } });
  for (const copy of ['mine', 'yours']) {
    const project = { variables: { s_worker: variablesOf(copy) } };
    begin(mesh, [worker()], { alsoInFile: ['s_db', 's_web', 's_missing'], named: ['s_worker'], project });
  }
  const [web, api] = [
    { ...on('front'), ...PAUSES },
    { ...on('back'), ...PAUSES },
  ];
  const handover = [db, service('web:bad-80', undefined, web), service('api:one-80', undefined, api)];
  begin(mesh, handover, { alsoInFile: ['s_worker', 's_missing'] });
  runFor(mesh, 10_000);
  return mesh;
}

describe.skipIf(!hasPreviousSources())(`release ${PREVIOUS.name}`, () => {
  let previous: typeof services & typeof objects & typeof types & typeof backups & typeof calls;
  let mesh: Mesh;
  let state: State;

  beforeAll(() => {
    previous = loadPrevious(
      'protocol/model/services/read.ts',
      'protocol/model/objects/store.ts',
      'protocol/model/objects/index.ts',
      'agent/data/mesh-backup/request.ts',
      'agent/data/volumes/call-writers.ts',
    );
    mesh = playMesh();
    state = copyState(stateOf(mesh.hosts[0]!));
    // As if a Docker client had added the mount.
    const { id, spec } = [...state.services.values()].find(({ name }) => name === 's_worker')!;
    beginCommandWrites(state);
    storeUnsentSettings(state, id, { held: undefined, spec }, true);
  });

  it('reads the same services, beside the groups and fields that it does not know', () => {
    const rows = [...state.table.rows.values()];
    expect(rows.map(({ group }) => group)).toEqual(
      expect.arrayContaining([
        facts.UNSENT_SETTINGS_GROUP,
        facts.SET_VARIABLES_GROUP,
        facts.FILLED_PLACES_GROUP,
        facts.SKIPPED_DEPENDENCIES_GROUP,
      ]),
    );
    expect(JSON.stringify(rows.map(({ body }) => decode(body)))).toMatch(/"apart":\[\{/);
    for (const { id, name, spec, generation, slots, deferred } of state.services.values()) {
      const read = previous.readService(state.table, id);
      expect(read).toMatchObject({ name, spec, generation, slots });
      expect(read?.deferred?.handedOver).toEqual(deferred?.handedOver);
    }
  });

  it('reads the same objects of the types that it knows, and takes no other for one of them', () => {
    const [known, unknown] = [true, false].map((isKnown) =>
      OBJECT_TYPES.filter(({ type }) => (previous.objectTypeNamed(type) !== undefined) === isKnown),
    );
    expect(JSON.stringify(unknown!.map((type) => loadObjects(state, type)))).toContain('"isOfLabel":true');
    for (const type of known!) {
      const read = previous.loadObjects(state, previous.objectTypeNamed(type.type)!);
      expect(read.map(({ name, value }) => [name, value !== null])).toEqual(
        loadObjects(state, type).map(({ name, value }) => [name, value !== null]),
      );
    }
  });

  it("reads the backups of a stack and of the mesh's configuration", () => {
    const [stack, whole] = [stackDefinition(state, 's'), stateForFile(state, false)];
    expect(stack.privateAbove).toHaveLength(1);
    expect(whole.objects?.map(({ type }) => type)).toEqual(
      expect.arrayContaining(['invite-rotation', 'removed-invite']),
    );
    for (const backup of [stack, { ...stack, ...whole }])
      expect(previous.backupFileShape.safeParse(backup).error).toBeUndefined();
  });

  it('reads the writers of a volume', async () => {
    const labels = { claim: null, service: null, stack: null };
    const writer = { container: 'run', image: 'db', volumes: ['data'], isOneOff: true, ...labels };
    const answers = [{ accepted: true }, [{ ...writer, serverOf: ['s_db'] }]].map((one) => encode(one));
    const stream = { read: async () => answers.shift(), write: async () => {}, end: async () => {} };
    const member = {
      identity: { host: state.self },
      loop: { read: (read: (state: State) => unknown) => read(state) },
      mesh: { call: async () => stream },
    };
    const host = mesh.hosts[1]!.id;
    const asked = await previous.volumeWritersCall.ask(member as never, [host], 60_000, { names: ['data'] });
    expect(asked).toEqual([{ host, answer: [writer] }]);
  });
});
