/** Merges layers as they are written, by the rules that `merge/projects.ts` has for drafts. */
import { resolve } from 'node:path';
import type { Layer } from '../merge/layer.ts';
import type { Value } from '../read/tree.ts';
import { isNull } from '../read/values.ts';
import { listOf, mapOf, pairsOf, plainOf, textOf, withVariables, yamlOf } from './values.ts';

/** Paths have `*` for the name of a service, network, volume, config or secret. */
const REPLACED =
  /^(services\.\*\.(command|entrypoint|volumes_from|healthcheck\.test|(depends_on|ulimits|x-shoal)\.[^.]+|deploy\.(placement\.preferences|resources\.reservations\.devices))|(networks|volumes)\.\*\.(\w+|x-shoal\.backup)|x-shoal\.\w+)$/;
/** Keys that take a map or a list of `KEY=VALUE` or of names. */
const PAIRS = /^services\.\*\.((deploy\.)?labels|annotations|sysctls|storage_opt|depends_on|networks)$/;
/** Keys that take a list or one text. */
const LISTS = /^services\.\*\.(dns|dns_opt|dns_search|tmpfs|extra_hosts)$/;

const below = (path: string, key: string): string =>
  /^(services|networks|volumes)$/.test(path) ? `${path}.*` : path === '' ? key : `${path}.${key}`;

export function asMap(value: Value): Value {
  if (value.kind !== 'list') return value;
  return mapOf(
    value.items.flatMap((item) => {
      if (item.kind !== 'scalar') return [];
      const [, key = '', text] = /^([^=]*)(?:=(.*))?$/s.exec(item.text) ?? [];
      return [
        [
          key.replaceAll('$$', '$'),
          text === undefined ? plainOf('null') : { ...item, text, quoted: true },
        ] as const,
      ];
    }),
  );
}

export function asList(value: Value): Value {
  if (value.kind !== 'map') return value.kind === 'list' ? value : listOf([value]);
  const lines = [...pairsOf(value)].flatMap(([key, one]) =>
    (one.kind === 'list' ? one.items : [one]).flatMap((item) =>
      item.kind === 'scalar' ? textOf(`${key}=${item.text}`) : [],
    ),
  );
  return listOf(lines);
}

function merged(earlier: Value | undefined, later: Value, path: string): Value {
  if (!earlier || isNull(earlier)) return later;
  if (isNull(later) && !/depends_on\./.test(path)) return earlier;
  const form = PAIRS.test(path) ? asMap : LISTS.test(path) ? asList : (value: Value) => value;
  const [base, over] = [form(earlier), form(later)];
  const isOtherDriver = path.endsWith('.logging') && driversOf([base, over]).size > 1;
  if (REPLACED.test(path) || isOtherDriver) return over;
  if (base.kind === 'list' && over.kind === 'list')
    return listOf([...new Map([...base.items, ...over.items].map((item) => [yamlOf(item), item])).values()]);
  if (base.kind !== 'map' || over.kind !== 'map') return over;
  const pairs = pairsOf(base);
  // One file cannot have both a test and `disable`, so the later one counts.
  if (path.endsWith('.healthcheck') && over.entries.has('test')) pairs.delete('disable');
  if (path.endsWith('.healthcheck') && /^true/i.test(Object(pairsOf(over).get('disable')).text))
    pairs.delete('test');
  for (const [key, value] of pairsOf(over)) pairs.set(key, merged(pairs.get(key), value, below(path, key)));
  return mapOf(pairs);
}

const driversOf = (loggings: Value[]): Set<string> =>
  new Set(loggings.flatMap((one) => pairsOf(one).get('driver') ?? []).map(yamlOf));

/**
 * Makes the paths of seccomp profiles in `security_opt` absolute. They are the only paths that no draft
 * keeps.
 */
function withProfiles(value: Value, folder: string): Value {
  if (value.kind === 'map')
    return {
      ...mapOf(
        [...pairsOf(value)].map(([key, one]) => [
          key,
          key === 'security_opt' && one.kind === 'list'
            ? listOf(one.items.map((item) => absolute(item, folder)))
            : withProfiles(one, folder),
        ]),
      ),
      at: value.at,
    };
  return value;
}

function absolute(option: Value, folder: string): Value {
  const [, path] =
    (option.kind === 'scalar' && /^seccomp[:=](?!unconfined$|builtin$)(.+)/.exec(option.text)) || [];
  return path === undefined ? option : textOf(`seccomp=${resolve(folder, path)}`);
}

export const mergeLayers = (layers: readonly Layer[]): Value =>
  layers
    .map(({ tree, origin }) => withProfiles(withVariables(tree, origin.lookup), origin.folder))
    .reduce<Value>((all, tree) => merged(all, tree, ''), mapOf([]));
