/** Bodies are read as Docker reads them, and compared by their meaning. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseDockerClientSpec } from '../../../protocol/views/swarm/given-spec.ts';
import { canonicalText, fromGoJson } from '../../../protocol/views/swarm/go-json.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

const RUNS = { seed: 1, numRuns: 1_000 };

it('keys may have any case, but labels and arguments stay as they are', () => {
  const given = { mode: { replicatedjob: {} }, labels: { tty: '' }, args: [''], user: '', Env: null };
  expect(fromGoJson(given)).toEqual({ Mode: { ReplicatedJob: {} }, Labels: { tty: '' }, Args: [''] });
});

it('reading a body twice changes nothing more', async () => {
  await fc.assert(
    fc.property(
      fc.jsonValue(),
      (value) => void expect(fromGoJson(fromGoJson(value))).toEqual(fromGoJson(value)),
    ),
    RUNS,
  );
});

it.each([
  [{ StopGracePeriod: 0 }, {}],
  [{ Labels: { a: '' } }, { Labels: {} }],
  [{ Args: [''] }, { Args: [] }],
  [{ Args: ['a', 'b'] }, { Args: ['b', 'a'] }],
])('%j differs from %j', (one, other) => {
  expect(canonicalText(one)).not.toBe(canonicalText(other));
});

it('any value at any place of a specification is taken, or refused in one line', async () => {
  const state = stateOf(hostOf(readyMesh(1), 1));
  const some = (...keys: string[]) => fc.dictionary(fc.constantFrom(...keys), fc.jsonValue(), { maxKeys: 1 });
  const parts = [
    some('Mode', 'Networks', 'EndpointSpec', 'TaskTemplate'),
    some('Networks', 'ForceUpdate', 'ContainerSpec'),
    some('Mounts', 'Secrets', 'Labels'),
  ] as const;
  const law = fc.property(...parts, (service, task, container) => {
    const body = {
      Name: 'web',
      TaskTemplate: { ContainerSpec: { Image: 'web', ...container }, ...task },
      ...service,
    };
    const result = parseDockerClientSpec(state, Object(fromGoJson(body)));
    if ('TaskTemplate' in result)
      expect(result.TaskTemplate.ForceUpdate ?? 0).toSatisfy(Number.isSafeInteger);
    else expect(result.message).toMatch(/^.+$/);
  });
  await fc.assert(law, RUNS);
});
