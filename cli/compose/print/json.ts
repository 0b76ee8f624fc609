/**
 * Writes the files as `docker compose config --format json` does: as the user wrote them, with Compose's long
 * forms.
 */
import { cleanPath } from '../../../protocol/base/formats/folder.ts';
import type { FileUseDraft, MountDraft, PortDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import type { Layer } from '../merge/layer.ts';
import { parseBytes } from '../read/amount.ts';
import type { Value } from '../read/tree.ts';
import { isNull } from '../read/values.ts';
import { isUrl } from '../resolve/builds.ts';
import { absolutePath } from '../resolve/folders.ts';
import { sharesOf } from '../resolve/shares.ts';
import { asList, asMap, mergeLayers } from './merge.ts';
import { listOf, mapOf, pairsOf, textOf } from './values.ts';

interface Files {
  stack: string;
  home: string | undefined;
  layers: readonly Layer[];
  /** the drafts before shoal has resolved anything, such as a bind mount into a config */
  written: ProjectDraft;
  /** the services to print, with the content of their `env_file` and `label_file` */
  chosen: ReadonlyMap<string, ServiceDraft>;
}

const KINDS = ['networks', 'volumes', 'configs', 'secrets'] as const;

/** The parser keeps all scalars as text. These patterns match paths below a service, network or volume. */
const TEXT_MAP = /^(?!x-)(.*\.)?(labels|annotations|sysctls|storage_opt|options|driver_opts)$/;
const LIST = /^(dns|dns_opt|dns_search|tmpfs|extra_hosts|expose)$/;
const SIZE = /^(?!x-)(.*\.)?(mem_limit|mem_reservation|memswap_limit|memory|shm_size|size)$/;
const NUMBER =
  /^(ulimits\.|x-)|(^|\.)(replicas|scale|retries|parallelism|max_\w+|cpus|cpu_\w+|pids|pids_limit|oom_score_adj|mem_swappiness|\w*priority|count|weight|tmpfs\.mode)$/;

function toJson(value: Value | undefined, path = '', isText = false): unknown {
  if (!value || isNull(value)) return null;
  const form = TEXT_MAP.test(path) ? asMap(value) : LIST.test(path) ? asList(value) : value;
  if (form.kind === 'list') return form.items.map((item) => toJson(item, `${path}.*`));
  if (form.kind === 'map') return toObject(form, path);
  const text = form.text.replaceAll('$$', '$');
  if (isText || (form.quoted && path.startsWith('x-'))) return text;
  if (path === 'extra_hosts.*') return text.replace(/[:=]/, '=');
  if (SIZE.test(path)) return String(parseBytes(text) ?? text);
  if (NUMBER.test(path) && /^-?[\d.]+$/.test(text)) return Number(text);
  return /^(true|false)$/i.test(text) ? /^t/i.test(text) : text;
}

const toObject = (value: Value | undefined, path = ''): Record<string, unknown> =>
  mapped(pairsOf(value), (one, key) => toJson(one, path ? `${path}.${key}` : key, TEXT_MAP.test(path)));

const mapped = <T, U>(pairs: Iterable<[string, T]>, change: (one: T, key: string) => U) =>
  Object.fromEntries([...pairs].map(([key, one]) => [key, change(one, key)]));

/** Returns the keys of the list's item at this position, or nothing if that item has a short form. */
const longItem = (list: Value | undefined, at: Value['at']): object =>
  toObject(list?.kind === 'list' ? list.items.find((item) => item.at === at) : undefined, '*');

const longPort = (port: PortDraft, list: Value | undefined): object => ({
  mode: 'ingress',
  ...longItem(list, port.at),
  host_ip: port.isIpv4 ? '0.0.0.0' : port.address,
  target: port.TargetPort,
  published: port.PublishedPort?.toString(),
  protocol: port.Protocol,
});

function longMount(mount: MountDraft, list: Value | undefined, { home }: Files) {
  const { type, source, target, readOnly, relabel, options } = mount;
  const { Propagation, NoCopy } = Object(options);
  return {
    type,
    [type]: { selinux: relabel, propagation: Propagation, nocopy: NoCopy },
    ...longItem(list, mount.at),
    source: /^[.~]/.test(source) ? absolutePath(mount.folder, source, home) : source || undefined,
    target: cleanPath(target),
    read_only: readOnly || undefined,
  };
}

function longUse({ kind, source, target, uid, gid, mode }: FileUseDraft) {
  const usual = kind === 'secret' ? `/run/secrets/${source}` : undefined;
  return { source, target: target ?? usual, uid, gid, mode: mode?.toString(8).padStart(4, '0') };
}

/** Compose also lists the services that this one links to or shares a namespace with. */
function longDependencies(draft: ServiceDraft): object | undefined {
  const others = [...(draft.links ?? []), ...sharesOf(draft).map(({ share }) => share)];
  const all = new Map(draft.dependsOn);
  for (const { service, at } of others)
    if (service && !all.has(service)) all.set(service, { at, restart: true });
  if (all.size === 0) return undefined;
  return mapped(all, ({ at: _at, ...given }) => ({ condition: 'service_started', required: true, ...given }));
}

function longService(value: Value | undefined, name: string, files: Files) {
  const draft = files.written.services.get(name)!;
  const { environment, labels } = files.chosen.get(name)!;
  const { build, healthcheck, networkMode } = draft;
  const keys = pairsOf(value);
  const { extends: _extends, env_file: _envFile, ...plain } = toObject(value);
  const uses = (kind: string) => draft.files?.filter((use) => use.kind === kind).map(longUse);
  const networks = toObject(asMap(keys.get('networks') ?? listOf([textOf('default')])));
  const args = build && [...build.flags.values()].filter(([flag]) => flag === '--build-arg');
  const context = build?.context ?? '.';
  return {
    ...plain,
    build: build && {
      dockerfile: build.inline === undefined ? 'Dockerfile' : undefined,
      ...toObject(keys.get('build')),
      args: args?.length ? Object.fromEntries(args.map(([, pair = '']) => pair.split(/=(.*)/s))) : undefined,
      context: isUrl(context) ? context : absolutePath(build.folder, context, files.home),
    },
    command: draft.command,
    entrypoint: draft.entrypoint,
    environment: environment && Object.fromEntries(environment),
    labels: labels && Object.fromEntries(labels),
    healthcheck: healthcheck && { ...toObject(keys.get('healthcheck')), test: healthcheck.Test },
    depends_on: longDependencies(draft),
    networks: networkMode ? undefined : networks,
    ports: draft.ports?.map((port) => longPort(port, keys.get('ports'))),
    volumes: draft.volumes?.map((mount) => longMount(mount, keys.get('volumes'), files)),
    configs: uses('config'),
    secrets: uses('secret'),
  };
}

export function composeJson(files: Files): string {
  const { stack, home, written } = files;
  const tree = mergeLayers(files.layers);
  const below = (key: string) => pairsOf(pairsOf(tree).get(key));
  const services = mapped(files.chosen, (_, name) => longService(below('services').get(name), name, files));
  /**
   * Lists the definitions of one kind. Compose prints only those that a service uses, each with its full
   * name.
   */
  const declared = (kind: (typeof KINDS)[number]) => {
    const used = Object.values(services).flatMap(({ [kind]: uses = [] }) =>
      Array.isArray(uses) ? uses.map(({ source }) => source) : Object.keys(uses),
    );
    const all = new Map([...(kind === 'networks' ? [['default', undefined] as const] : []), ...below(kind)]);
    const printed = [...all].filter(([key]) => used.includes(key));
    if (printed.length === 0) return undefined;
    return mapped(printed, (value, key) => {
      const { name, external, file, folder } = Object(written[kind]?.get(key));
      const path = file && absolutePath(folder, file, home);
      const keys = toObject(value);
      // Only shoal accepts `content` for a secret, and no command prints a secret.
      if (kind === 'secrets') delete keys['content'];
      return { ...keys, name: name ?? (external ? key : `${stack}_${key}`), external, file: path };
    });
  };
  const others = Object.fromEntries(KINDS.map((kind) => [kind, declared(kind)]));
  const extensions = toObject(mapOf([...pairsOf(tree)].filter(([key]) => key.startsWith('x-'))));
  return JSON.stringify({ name: stack, services, ...others, ...extensions }, null, 2).replaceAll('$', '$$$$');
}
