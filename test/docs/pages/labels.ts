/**
 * The page of `x-shoal` and labels. The rows of `shoal.*` are the comments of
 * protocol/base/formats/labels.ts.
 */
import { readFileSync } from 'node:fs';
import { SERVICE_SETTINGS } from '../../../cli/compose/keys/own.ts';
import { type Blocks, code, fenced, table } from '../markdown.ts';

type Labels = Record<string, string>;

/** Labels of hosts that shoal reads, and that are not its own. */
const COMMON: Labels = {
  zone: 'DNS prefers tasks on hosts with the same `zone` as the client.',
  role: '`manager` or `worker`, for constraints on `node.role`. Every host has a role until some host has it as this label.',
};

const SOURCE = ['labels', 'service-labels']
  .map((name) => readFileSync(new URL(`../../../protocol/base/formats/${name}.ts`, import.meta.url), 'utf8'))
  .map((text) => text.slice(text.indexOf('\n// ## ')))
  .join('');
const LABEL = /^\/\*\*(.*?)\*\/\nexport const \w+ = '(.*?)';/gms;

/** Returns the labels under a heading of the source, each with its comment. */
function under(heading: string): Labels {
  const section = SOURCE.split('\n// ## ').find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`protocol/base/formats/labels.ts has no heading "${heading}"`);
  return Object.fromEntries(
    [...section.matchAll(LABEL)].map(([, about = '', name]) => [name, about.replace(/\n \*?/g, '').trim()]),
  );
}

const rows = (head: string, meaning: string, labels: Labels): string =>
  table(
    [head, meaning],
    Object.entries(labels).map(([name, about]) => [code(name), about]),
  );

const EXAMPLE = `services:
  web:
    image: nginx:1.31
    x-shoal:
      rebalance: false
    deploy:
      replicas: 2
      labels:
        shoal.host: example.com, www.example.com -> example.com`;

export const labels = (): Blocks => [
  '# x-shoal and labels',
  'Settings that the Compose specification has no key for are written under `x-shoal` or as labels. ' +
    'Docker Compose ignores them, so one file serves both.',
  fenced('yaml', EXAMPLE),
  '## x-shoal of a service',
  '`shoal deploy` prints a note about an unknown one.',
  table(
    ['setting', 'meaning'],
    Object.entries(SERVICE_SETTINGS).map(([name, { about }]) => [code(name), about]),
  ),
  '## x-shoal at the top of a file',
  rows('setting', 'meaning', {
    backup: 'A map: the whole stack gets [backups on a schedule](../guides/backups.md).',
    drill:
      'A map: the checks and the schedule of [drills](../guides/clones-and-drills.md#run-drills-on-a-schedule).',
    site: 'The [site](../guides/sites.md) at which the stack runs, unless its data is elsewhere or no host there can run it.',
  }),
  '## x-shoal of a volume',
  rows('setting', 'meaning', {
    backup: 'A map: this volume gets [backups on a schedule](../guides/backups.md).',
    same_host:
      '`true`: replicas that have volumes of their own use the first one instead. Other replicas share a volume anyway.',
    shared:
      '`true`: tasks on several hosts may write this volume at once. For volumes on a file server (NFS, CIFS) or of a plugin, and those that bind [a folder that all hosts share](../guides/volumes.md#share-files-across-hosts).',
    copies: 'How many other hosts keep a [standby copy](../guides/standby-copies.md) of this volume: 0 to 3.',
    every: 'The time between two syncs of a standby copy. Default: `1m`.',
    max_pause:
      'The [longest pause](../guides/volumes.md#keep-pauses-short-on-large-volumes) of its tasks for a standby copy. Default: `2s`.',
    failover:
      '`fenced` or `auto`: shoal [fails over automatically](../guides/standby-copies.md#fail-over-automatically) when the primary has failed, and pauses a primary that is cut off. `unfenced`: the same without the pause, so both sides of a partition may accept writes. Default: `manual`.',
    after: 'For automatic failover: how long the primary must have been down. Default: `2m`.',
    max_age:
      'For automatic failover: shoal does not fail over to a standby older than this. Default: `5m`, or three times `every` if that is more.',
  }),
  '## x-shoal of a bind mount',
  rows('setting', 'meaning', {
    data: '`true`: this [system path holds data](../guides/volumes.md#keep-data-in-a-system-folder), so its tasks stay on its host. On a volume without a source, `true` keeps it through updates, and `false` declares it as scratch space.',
    shared:
      '`true`: [all hosts share this folder](../guides/volumes.md#share-files-across-hosts), so its tasks spread and move.',
  }),
  '## Labels of services',
  rows('label', 'meaning', under('Set by users on services')),
  '## Labels of hosts',
  "Set them with [`shoal host label`](cli.md#shoal-host-label) or the agent's [`--label`](agent.md#flags-and-variables). " +
    'Constraints can use any label, as `node.labels.NAME`.',
  rows('label', 'meaning', { ...under('Set by users on hosts'), ...COMMON }),
  '## Labels that stand for compose keys',
  "Docker's service specification lacks some keys of compose files, so shoal stores them as labels. `shoal inspect` shows them. " +
    'With `docker service create`, give labels of the service by `--label`, and those of its containers by `--container-label`.',
  rows('label of the service', 'stands for', under('In `Labels` of a ServiceSpec')),
  rows('label of its containers', 'stands for', under('In `ContainerSpec.Labels`')),
  rows('name', 'place and meaning', under('In other places of a specification')),
  '## Labels that shoal puts on containers',
  'Use them in filters and log collectors: `docker ps --filter label=shoal.service=shop_web`.',
  rows('label', 'value', under('On containers')),
  "Containers also have Swarm's labels `com.docker.stack.namespace` and `com.docker.swarm.*`, for tools that were written for Swarm.",
  rows('label', 'marks', under("On the engine's other objects")),
];
