/**
 * The merged file of `shoal stack config`: what it holds, what it never holds, and that a deploy of it
 * changes nothing.
 */
import { expect, it } from 'vitest';
import { decodeFileInput } from '../../../agent/features/inputs/file-input.ts';
import type { Loaded } from '../../../cli/compose/load.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import { copyState } from '../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../protocol/control/commands/execute.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { isFailure } from '../../../protocol/model/services/find.ts';
import { readService } from '../../../protocol/model/services/read.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';
import { load, mistakes } from './load-text.ts';
import { readStructure, STRUCTURES } from './structures/read.ts';

const printed = (loaded: Loaded): string => loaded.merged(loaded.services) ?? '';

it('is merged, has its variables filled in, and refers to secrets and files that travel', () => {
  const base = `
x-app: &app {image: "shop:\${TAG}", env_file: app.env}
services:
  web:
    <<: *app
    command: echo $$HOME
    labels: [a=1]
    secrets: [key, token]
    volumes: ["./site.conf:/etc/site.conf:ro", "./old:/data"]
  debug: {image: busybox, profiles: [debug]}
secrets:
  key: {file: key.txt}
  token: {environment: TOKEN}
`;
  const live = `services: {web: {labels: {b: "2"}, volumes: ["/srv/shop:/data"], deploy: {replicas: "\${N}"}}}`;
  const beside = { 'app.env': "PRICE='5$'\n", 'key.txt': 'hush', 'site.conf': 'hush' };
  expect(
    printed(load([base, live], { beside, env: { TAG: '2', N: '3', TOKEN: 'hush' } })),
  ).toMatchInlineSnapshot(`
    "name: st
    services:
      web:
        command: echo $$HOME
        labels:
          a: "1"
          b: "2"
        secrets:
          - key
          - token
        volumes:
          - /srv/shop:/data
        image: shop:2
        deploy:
          replicas: "3"
        environment:
          PRICE: "5$$"
        configs:
          - source: site.conf
            target: /etc/site.conf
            mode: "0644"
    configs:
      site.conf:
        external: true
        name: st_site.conf
    secrets:
      key:
        external: true
        name: st_key
      token:
        external: true
        name: st_token
    "
  `);
});

const UPLOAD = `shoal.invalid/st/st-app:${'ab'.repeat(32)}`;

it.each(['st-app:abababababab', UPLOAD])('names the built image %s by its id', (Image) => {
  const loaded = load('services: {app: {build: ., pull_policy: build}, worker: {image: st-app}}');
  const id = `sha256:${'ab'.repeat(32)}`;
  const built = loaded.services.map((spec) => {
    const { ContainerSpec } = spec.TaskTemplate;
    const Labels = { ...ContainerSpec.Labels, 'shoal.built': id };
    return {
      ...spec,
      TaskTemplate: {
        ...spec.TaskTemplate,
        ContainerSpec: { ...ContainerSpec, Image, Labels },
      },
    };
  });
  expect(load(loaded.merged(built) ?? '')).toMatchObject({ builds: [], services: built });
});

const ready = stateOf(hostOf(readyMesh(1), 1));
/** This mesh does not encrypt. */
const TAKEN = STRUCTURES.filter(
  (name) =>
    !readStructure(name).text.includes('encrypted') &&
    mistakes(readStructure(name).text, readStructure(name)).length === 0,
);

it.each(TAKEN)('%s: a deploy of it from an empty folder changes nothing', (name) => {
  const state = copyState(ready);
  const deploy = ({ stack, services, files }: Loaded): DeployResult[] => {
    const results = executeCommand(state, {
      command: 'deploy',
      stack,
      services,
      files: files.map(decodeFileInput),
      // This mesh has no overlay network for internal networks.
      confirm: readStructure(name).text.includes('internal') ? 'all' : undefined,
    });
    if (isFailure(results)) throw new Error(results.message);
    for (const { id } of results as DeployResult[]) state.services.set(id, readService(state.table, id)!);
    return results as DeployResult[];
  };
  const { text, ...options } = readStructure(name);
  const first = load(text, options);
  const external = first.services
    .flatMap(fileUses)
    .filter((use) => !first.files.some((one) => one.kind === use.kind && one.name === use.name));
  for (const { kind, name: file } of external)
    executeCommand(state, {
      command: 'setFile',
      file: decodeFileInput({ kind, name: file, content: 'YQ==' }),
      stack: null,
    });
  deploy(first);
  const again = load(printed(first), { stack: first.stack });
  expect(again.files).toEqual([]);
  expect(deploy(again).filter(({ result }) => result !== 'unchanged')).toEqual([]);
});
