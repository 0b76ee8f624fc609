/** A stack on one host, and a registry whose tags move. */
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { digestOf } from '../../../protocol/base/formats/image-name.ts';
import type { Command, DeployCommand } from '../../../protocol/base/input.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { specImage } from '../../../protocol/model/services/image.ts';
import { type TagLookup, type TagQuery, tagsToResolve } from '../../../protocol/views/queries/tags.ts';
import { command, commandOk, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from './scenario.ts';

/** A tag with `private` in it needs a login. */
export type Tag = string;

export interface Member {
  tag: Tag;
  hasData: boolean;
  policy?: string | undefined;
  isGlobal?: boolean;
}

/** A digest has the number of the image for amd64, and that of the index around it. */
export function createRegistry() {
  const versions = new Map<Tag, [image: number, index: number]>();
  const versionOf = (tag: Tag) => versions.get(tag) ?? [1, 1];
  const digestOfTag = (tag: Tag): string =>
    `sha256:${versionOf(tag)
      .map((number) => String(number).padStart(32, '0'))
      .join('')}`;
  const isCurrent = (tag: Tag, digest = ''): boolean => digest.slice(0, 39) === digestOfTag(tag).slice(0, 39);
  function answer({ image, compared = [] }: TagQuery): TagLookup {
    const changed = compared.map((one) => [one, isCurrent(image, one) ? ['linux/s390x'] : ['linux/amd64']]);
    const facts = { needsLogin: image.includes('private'), changedSince: Object.fromEntries(changed) };
    return { digest: digestOfTag(image), ...(compared.length > 0 && facts) };
  }
  return {
    digestOf: digestOfTag,
    isCurrent,
    answer,
    push: (tag: Tag) => versions.set(tag, [versionOf(tag)[0] + 1, 1]),
    reindex: (tag: Tag) => versions.set(tag, [versionOf(tag)[0], versionOf(tag)[1] + 1]),
  };
}

export const specOf = ({ tag, hasData, policy, isGlobal }: Member, at: number, edits = 0): ServiceSpec => ({
  Name: `shop_s${at}`,
  Labels: { 'com.docker.stack.image': tag, ...(policy && { 'shoal.pull-policy': policy }) },
  ...(isGlobal && { Mode: { Global: {} } }),
  TaskTemplate: {
    ContainerSpec: {
      Image: tag,
      Env: [`EDITS=${edits}`],
      ...(hasData && { Mounts: [{ Type: 'volume', Source: `shop_data${at}`, Target: '/data' }] }),
    },
  },
});

/** The services are named `shop_s0`, `shop_s1` and so on. */
export function tagsMesh(file: readonly Member[]) {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const state = () => stateOf(host);
  const registry = createRegistry();
  mesh.world.outside.acts['newer-image'] = (_, query: TagQuery) => ({
    ok: true,
    result: registry.answer(query),
  });
  function informed(more: Partial<DeployCommand>, edits = 0): DeployCommand {
    const services = file.map((one, at) => specOf(one, at, edits));
    const wanted: DeployCommand = { command: 'deploy', stack: 'shop', services, ...more };
    const tags = tagsToResolve(state(), wanted).map((query) => [query.image, registry.answer(query)]);
    return { ...wanted, tags: Object.fromEntries(tags) };
  }
  function give(what: Command, waitMs = 15_000) {
    const answer = command(mesh, host, what);
    runFor(mesh, waitMs);
    const { result } = answer;
    return result?.ok ? { results: result.data as DeployResult[] } : { failure: result?.failure };
  }
  const deploy = (more: Partial<DeployCommand> = {}, edits = 0) => give(informed(more, edits));
  function pullImages(): void {
    const { services, tags = {} } = informed({});
    commandOk(mesh, host, {
      command: 'notePull',
      stack: 'shop',
      services: services.map(({ Name }) => Name),
      tags,
    });
  }
  function deleteVolumes(): void {
    for (const volume of [...host.engine.volumes.keys()]) {
      host.engine.volumes.delete(volume);
      commandOk(mesh, host, { command: 'volumeGone', volume });
    }
  }
  const digestAt = (name: string) => digestOf(specImage(serviceNamed(state(), name)!.spec)) ?? undefined;
  const digests = () => file.map((_, at) => digestAt(`shop_s${at}`));
  function skipDay(): void {
    host.clockOffsetMs += 86_400_000;
    runFor(mesh, 10_000);
  }
  deploy();
  return {
    mesh,
    skipDay,
    state,
    registry,
    informed,
    give,
    deploy,
    pullImages,
    deleteVolumes,
    digestAt,
    digests,
  };
}
