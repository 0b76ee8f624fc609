/**
 * Writes one compose file that needs no other file, no variable and no build. Resolved values from the drafts
 * replace the written ones.
 */

import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BUILT_IMAGE_ID_LABEL, READS_FOLDERS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { parseUploadName } from '../../../protocol/base/formats/upload-name.ts';
import type { FileUseDraft, MountDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import type { Layer } from '../merge/layer.ts';
import type { Value } from '../read/tree.ts';
import { builtImage } from '../resolve/builds.ts';
import { fileName } from '../resolve/files.ts';
import { mergeLayers } from './merge.ts';
import { listOf, mapOf, pairsOf, plainOf, textOf, withKeys, yamlOf } from './values.ts';

type Kind = FileUseDraft['kind'];

const someOf = (items: Value[]): Value | undefined => (items.length > 0 ? listOf(items) : undefined);

const textsOf = (pairs: ReadonlyMap<string, string | null> | undefined): Value | undefined =>
  pairs?.size
    ? mapOf([...pairs].map(([key, text]) => [key, text === null ? plainOf('null') : textOf(text)]))
    : undefined;

/** Drops all `x-` keys but `x-shoal`. They hold YAML anchors, which are already expanded. */
const withoutExtensions = (value: Value | undefined): Value =>
  mapOf([...pairsOf(value)].filter(([key]) => key === 'x-shoal' || !key.startsWith('x-')));

/** Keeps the mounts that the draft has kept, and gives bind mounts their absolute paths. */
function mountsOf(written: Value | undefined, mounts: readonly MountDraft[] = []): Value | undefined {
  const items = written?.kind === 'list' ? written.items : written ? [written] : [];
  return someOf(
    items.flatMap((item) => {
      const mount = mounts.find(({ at }) => at === item.at);
      if (mount?.type !== 'bind') return mount ? item : [];
      const source = textOf(mount.source);
      if (item.kind !== 'scalar' || source.kind !== 'scalar') return withKeys(item, { source });
      return { ...source, text: source.text + item.text.slice(item.text.indexOf(':')) };
    }),
  );
}

function useOf({ source, target, uid, gid, mode }: FileUseDraft): Value {
  const texts = Object.entries({ source, target, uid, gid, mode: mode?.toString(8).padStart(4, '0') });
  const use = mapOf(texts.map(([key, text]) => [key, text === undefined ? undefined : textOf(text)]));
  return use.entries.size === 1 ? textOf(source) : use;
}

/**
 * Adds the label with the folders that the service reads and others write, since the printed file's paths
 * alone do not show them.
 */
function deployOf(written: Value | undefined, { deploy, readsFolders }: ServiceDraft): Value | undefined {
  if (readsFolders === undefined) return written;
  const labels = new Map(deploy?.labels).set(READS_FOLDERS_LABEL, readsFolders);
  return withKeys(written, { labels: textsOf(labels) });
}

function serviceOf(
  written: Value | undefined,
  draft: ServiceDraft,
  image: string,
  deployed?: ServiceSpec,
): Value {
  const { Image = '', Labels } = deployed?.TaskTemplate.ContainerSpec ?? {};
  const id = Labels?.[BUILT_IMAGE_ID_LABEL];
  const built = id && parseUploadName(Image) ? Image : id;
  const keys = pairsOf(written);
  const uses = (kind: Kind) => someOf((draft.files ?? []).filter((use) => use.kind === kind).map(useOf));
  const needs = keys.get('depends_on');
  return withKeys(withoutExtensions(written), {
    ...Object.fromEntries(
      ['extends', 'profiles', 'build', 'env_file', 'label_file'].map((key) => [key, undefined]),
    ),
    image: keys.get('image') ?? textOf(image),
    environment: textsOf(draft.environment),
    volumes: mountsOf(keys.get('volumes'), draft.volumes),
    tmpfs: mountsOf(keys.get('tmpfs'), draft.tmpfs),
    configs: uses('config'),
    secrets: uses('secret'),
    deploy: deployOf(keys.get('deploy'), draft),
    ...(draft.labelFiles?.length && { labels: textsOf(draft.labels) }),
    ...(draft.pullPolicy === 'build' && { pull_policy: undefined }),
    // An optional dependency may belong to a profile that was not chosen.
    ...(needs?.kind === 'map' && {
      depends_on: mapOf([...pairsOf(needs)].filter(([name]) => draft.dependsOn?.has(name))),
    }),
    ...(built && { 'x-shoal': withKeys(keys.get('x-shoal'), { built: textOf(built) }) }),
  });
}

/** Declares each config or secret that is used as external, under the name that it has in the mesh. */
function filesOf(stack: string, project: ProjectDraft, kind: Kind): Value | undefined {
  const uses = [
    ...[...project.services.values()].flatMap(({ files = [] }) => files),
    ...(project.backupSecrets ?? []),
  ];
  const stored = (use: FileUseDraft) =>
    withKeys(undefined, { external: plainOf('true'), name: textOf(fileName(stack, use, project)) });
  const declared = mapOf(uses.filter((use) => use.kind === kind).map((use) => [use.source, stored(use)]));
  return declared.entries.size > 0 ? declared : undefined;
}

/** `deployed`: the services with their builds. */
export function mergedFile(
  stack: string,
  layers: readonly Layer[],
  project: ProjectDraft,
  deployed: readonly ServiceSpec[],
): string {
  const top = pairsOf(mergeLayers(layers));
  const [services, volumes] = [pairsOf(top.get('services')), pairsOf(top.get('volumes'))];
  for (const [name, { options }] of project.volumes ?? [])
    if (options?.has('device'))
      volumes.set(name, withKeys(volumes.get(name), { driver_opts: textsOf(options) }));
  const own = [...pairsOf(top.get('x-shoal'))].filter(([key]) => ['backup', 'drill', 'site'].includes(key));
  const serviceNamed = (name: string, draft: ServiceDraft): Value =>
    serviceOf(
      services.get(name),
      draft,
      builtImage(stack, name),
      deployed.find(({ Name }) => Name === `${stack}_${name}`),
    );
  return yamlOf(
    withKeys(undefined, {
      // `name` takes only lower case, unlike the command line.
      name: stack === stack.toLowerCase() ? textOf(stack) : undefined,
      services: mapOf([...project.services].map(([name, draft]) => [name, serviceNamed(name, draft)])),
      networks: top.get('networks'),
      volumes: volumes.size > 0 ? mapOf(volumes) : undefined,
      configs: filesOf(stack, project, 'config'),
      secrets: filesOf(stack, project, 'secret'),
      'x-shoal': own.length > 0 ? mapOf(own) : undefined,
    }),
  );
}
