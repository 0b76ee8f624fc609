/**
 * Before a Compose project stops, its replacement is checked: every task must start on the data of its
 * container (rule D17).
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL } from '../../../../protocol/base/formats/labels.ts';
import {
  type ComposeReplacePlan,
  planComposeReplace,
} from '../../../../protocol/control/commands/deploy/replace-compose.ts';
import {
  type ComposeContainer,
  containerNamesText,
  runningInStartOrder,
} from '../../../../protocol/model/volumes/compose-project.ts';
import { serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const mesh = readyMesh(3);
const here = hostOf(mesh, 2);
const ANONYMOUS = 'a'.repeat(64);

const container = (service: string, over: Partial<ComposeContainer> = {}): ComposeContainer => ({
  ...{ id: service, name: `shop-${service}-1`, service, number: 1, isOneOff: false, isRunning: true },
  ...{ imageId: '', policy: { Name: 'no', MaximumRetryCount: 0 }, stopSeconds: null, needs: [], data: [] },
  ...over,
});

const db = (Source: string | null, replicas = 1, Constraints: string[] = [], MaxReplicas = 0): ServiceSpec =>
  serviceSpec('shop_db', replicas, {
    TaskTemplate: {
      Placement: { Constraints, MaxReplicas },
      ContainerSpec: {
        Image: 'db:1',
        Mounts: Source ? [{ Type: Source.startsWith('/') ? 'bind' : 'volume', Source, Target: '/data' }] : [],
      },
    },
  });

const on = (source: string): ComposeContainer => container('db', { data: [{ source, target: '/data' }] });

function plan(services: ServiceSpec[], containers: ComposeContainer[]) {
  const everywhere = mesh.hosts.map(({ id }) => id);
  const used = containers.flatMap(({ data }) => data.map(({ source }) => source));
  const volumes = {
    found: Object.fromEntries([...used, '/link'].map((name) => [name, everywhere])),
    silent: [],
  };
  const command = { command: 'deploy', stack: 'shop', services, volumes } as const;
  return planComposeReplace(stateOf(here), command, {
    containers,
    realPaths: { '/link': '/srv/data' },
    scratch: [],
  });
}

it.each([
  ['a volume that other hosts have too', db('shop_data'), on('shop_data')],
  ['an unnamed volume', db(null), on(ANONYMOUS)],
  ['a folder behind a symbolic link', db('/link'), on('/srv/data')],
])('places the task with %s on the host of the project', (_, spec, old) => {
  expect(plan([spec], [old])).toMatchObject({ services: [{ tasks: [{ to: here.name }] }] });
});

it.each([
  ['another volume', db('shop_new'), on('shop_data'), 'would start with shop_new'],
  ['another folder', db('/opt/data'), on('/srv/data'), 'would start with /opt/data'],
  ['no volume', db(null), on('shop_data'), 'would start with an empty folder'],
  ['a name for an unnamed volume', db('shop_data'), on(ANONYMOUS), `name: ${ANONYMOUS}`],
  ['a volume for each replica', db('shop_data', 2, [], 1), on('shop_data'), 'same_host'],
  ['a constraint against this host', db('shop_data', 1, ['node.hostname==h1']), on('shop_data'), 'rule out'],
  [
    'a constraint against an unnamed volume',
    db(null, 1, ['node.hostname==h1']),
    on(ANONYMOUS),
    'would run on h1',
  ],
  ['a task that no host can run', db(null, 1, ['node.hostname==h9']), container('db'), 'no host can run'],
  ['a running one-off command', db(null), container('db', { isOneOff: true }), 'docker compose run'],
])('refuses %s', (_, spec, old, words) => {
  expect(plan([spec], [old])).toMatchObject({ message: expect.stringContaining(words) });
});

it('orders containers through a job that has ended, also by the file alone, and names those that nothing replaces', () => {
  const app = serviceSpec('shop_app', 1, { Labels: { [DEPENDS_ON_LABEL]: 'shop_migrate:service_started' } });
  const planned = plan(
    [app, serviceSpec('shop_migrate', 1)],
    [container('app'), container('migrate', { isRunning: false, needs: ['db'] }), container('db')],
  );
  expect(planned).not.toHaveProperty('message');
  const { containers, notes } = planned as ComposeReplacePlan;
  expect(runningInStartOrder(containers).map(containerNamesText)).toEqual(['shop-db-1', 'shop-app-1']);
  expect(notes).toEqual([expect.stringContaining('shop-db-1 stops')]);
});
