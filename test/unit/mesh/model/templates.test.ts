import { expect, it } from 'vitest';
import type { ContainerTemplate, ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { volumesToFind } from '../../../../protocol/model/volumes/search.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { command, deploy, type Mesh, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const web = (replicas: number, over: Partial<ContainerTemplate>): ServiceSpec =>
  serviceSpec('web', replicas, {
    Labels: { tier: 'front' },
    TaskTemplate: { ContainerSpec: { Image: 'web:1', ...over } },
  });

const plansOf = (mesh: Mesh) =>
  mesh.hosts.flatMap((host) =>
    running(host.engine).map(({ name }) => ({ host, plan: host.engine.containers.get(name)!.plan })),
  );

it('each container gets the texts of its own task and host', () => {
  const mesh = readyMesh(2);
  const Env = [
    'AT={{.Node.Hostname}}/{{ .Node.ID }}',
    'TASK={{.Task.Slot}} {{.Task.Name}} {{.Task.ID}}',
    'SERVICE={{.Service.Name}} {{index .Service.Labels "tier"}} {{.Service.Labels}}',
    'OTHER={{.GatewayID}}',
  ];
  deploy(
    mesh,
    hostOf(mesh, 1),
    web(2, { Env, Hostname: 'web-{{.Task.Slot}}', Labels: { at: '{{.Node.Hostname}}' } }),
  );
  atRest(mesh, 10_000);
  const plans = plansOf(mesh);
  expect(plans).toHaveLength(2);
  for (const { host, plan } of plans) {
    const [, slot] = plan.name.split('.');
    expect(plan.env).toEqual(
      expect.arrayContaining([
        `AT=${host.name}/${host.id}`,
        `TASK=${slot} ${plan.name} ${plan.name.split('.')[2]}`,
        'SERVICE=web front map[tier:front]',
        'OTHER={{.GatewayID}}',
      ]),
    );
    expect(plan.options).toMatchObject({ Hostname: `web-${slot}` });
    expect(plan.labels).toMatchObject({ at: host.name });
  }
});

it('a volume with the number of its task is found again by that task', () => {
  const mesh = readyMesh(3);
  const [h1, h2] = mesh.hosts;
  const Mounts = [{ Type: 'volume', Source: 'data-{{.Task.Slot}}', Target: '/data' }];
  const spec = web(2, { Mounts });
  const order = { command: 'deploy', stack: null, services: [spec] } as const;
  expect(volumesToFind(stateOf(h1!), { ...order, services: [spec] })).toEqual(['data-1', 'data-2']);
  const volumes = { found: { 'data-1': [h2!.id], 'data-2': [] }, silent: [] };
  command(mesh, h1!, { ...order, services: [spec], volumes });
  h2!.engine.volumes.set('data-1', 0);
  atRest(mesh, 10_000);
  const places = () =>
    plansOf(mesh)
      .map(({ host, plan }) => `${plan.volumes?.[0]?.name} ${host.name}`)
      .sort();
  const before = places();
  expect(before).toEqual(['data-1 h2', expect.stringMatching(/^data-2 h\d/)]);
  command(mesh, h1!, { command: 'scale', service: 'web', replicas: 0 });
  atRest(mesh, 20_000);
  command(mesh, h1!, { command: 'scale', service: 'web', replicas: 2 });
  atRest(mesh, 20_000);
  expect(places()).toEqual(before);
});

it.each([
  [
    { Env: ['A={{.Task.Colour}}'] },
    '{{.Task.Colour}} is not a known template; write one of {{.Node.Hostname}}',
  ],
  [{ Hostname: '{{if .Task.Slot}}a{{end}}' }, '{{if .Task.Slot}} is not a known template'],
  [
    { Mounts: [{ Type: 'bind', Source: '/data/{{.Node.Hostname}}', Target: '/data' }] },
    'can have {{.Task.Slot}} and no other template',
  ],
])('%j is refused', (over, why) => {
  const mesh = readyMesh(1);
  expect(() => deploy(mesh, hostOf(mesh, 1), web(1, over))).toThrow(why);
});
