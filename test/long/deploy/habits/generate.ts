/**
 * Generates a project of up to three services with eight commands or edits, and writes both as a script for
 * observe.sh.
 */
import { stringify } from 'yaml';
import { createRandom, hash32, randomBelow } from '../../../../protocol/base/random.ts';

const STEPS = 8;
/** Some names suggest a purpose, which must not matter. */
const NAMES = ['web', 'db', 'migrate', 'schema', 'seed', 'scheduler', 'clock', 'worker'];
const MOUNTS = [
  { path: 'backups', file: 'backups/latest.sql', mode: 'ro' },
  { path: 'export', file: 'export/latest.sql', mode: 'ro' },
  { path: 'app.conf', file: 'app.conf', mode: 'ro' },
  { path: 'htpasswd', file: 'htpasswd', mode: 'ro' },
  { path: 'app.json', file: 'app.json', mode: 'rw' },
  { path: 'uploads', file: 'uploads/a.txt', mode: 'rw' },
];

export interface Service {
  name: string;
  /** a job exits at once, and a server listens on a published port */
  kind: 'worker' | 'server' | 'job';
  restart?: string;
  mount?: (typeof MOUNTS)[number];
  volume?: 'named' | 'anonymous';
  /** the service that this one depends on */
  after?: string;
}

export interface Sequence {
  services: Service[];
  /** lines of the script */
  steps: string[];
}

type Pick = <T>(choices: readonly T[]) => T;

function servicesOf(pick: Pick): Service[] {
  const services: Service[] = [];
  for (let left = pick([1, 2, 2, 3, 3]); left > 0; left--) {
    const taken = services.map(({ name }) => name);
    const hasServer = services.some(({ kind }) => kind === 'server');
    const kind = pick(['worker', 'job', hasServer ? 'worker' : 'server'] as const);
    services.push({
      name: pick(NAMES.filter((name) => !taken.includes(name))),
      kind,
      restart: pick([undefined, undefined, 'no', kind === 'job' ? 'on-failure' : 'unless-stopped']),
      mount: pick([undefined, pick(MOUNTS), pick(MOUNTS)]),
      volume: kind === 'job' ? undefined : pick([undefined, undefined, 'named', 'anonymous'] as const),
      after: pick([undefined, ...taken, ...taken]),
    });
  }
  return services;
}

const does = (words: string): string => `does '$COMPOSE ${words.trim()}'`;
const shows = (words: string): string => `shows '$COMPOSE ${words}'`;

/** Returns a step, or two that users often take together. */
function nextSteps(pick: Pick, services: Service[], at: number): string[] {
  const { name, kind, mount, volume, after } = pick(services);
  const some = pick(['', name]);
  const up = does(`up -d ${some}`);
  const restart = does(`restart ${some}`);
  const start = does(`start ${some}`);
  const remove = does(`rm -f ${some}`);
  const list = shows(`ps ${pick(['', '-a '])}--format json | states`);
  const run = `run --rm ${pick(['', '--no-deps '])}`;
  const choices = [
    [up],
    [pick([restart, restart, start, remove])],
    [list],
    [does(`stop ${some}`)],
    [does(`stop ${some}`), pick([start, start, up, restart, remove, list])],
    [`does 'echo RELEASE_${name}=${at} >>.env'`, pick([up, up, does(`up -d -V ${some}`), restart])],
    [does(`up -d ${pick(['--force-recreate', '--force-recreate -V', '-V'])} ${some}`)],
    [does(pick(['down', 'down -v $YES', `rm -sf ${name}`])), up],
    [
      pick([
        shows(`${run}-e TARGET ${name} sh -c "echo \\$TARGET \\$RELEASE; exit ${pick([0, 7])}"`),
        shows(`${run}-v ./out:/out ${name} touch /out/${at} && ls out`),
        shows(`exec -T ${name} sh -c "echo \\$RELEASE"`),
      ]),
    ],
  ];
  if (mount) {
    const change = `does '${pick(['edit', 'replace'])} ${mount.file}'`;
    choices.push([change], [change, up], [change, pick([up, restart])]);
  }
  if (kind === 'server') choices.push([shows(`port ${name} 80 | sed "s/:$PORT$/:PORT/"`)]);
  // In Compose, replicas would compete for a port and share a volume.
  if (kind === 'worker' && !volume) choices.push([does(`scale ${name}=${pick([0, 2, 2])}`)]);
  // With a second job, the result would depend on which of the two ends first.
  const isOnlyJob = kind === 'job' && (!after || services.filter((one) => one.kind === 'job').length === 1);
  if (isOnlyJob)
    choices.push([does(`up ${pick([`--exit-code-from ${name}`, '--abort-on-container-exit'])} ${name}`)]);
  return pick(choices);
}

export function generate(seed: number): Sequence {
  const random = createRandom(hash32(String(seed)));
  const pick: Pick = (choices) => choices[randomBelow(random, choices.length)]!;
  const services = servicesOf(pick);
  const steps = [does(`up -d ${pick(['', '', '', pick(services).name])}`)];
  while (steps.length < STEPS) steps.push(...nextSteps(pick, services, steps.length));
  return { services, steps: steps.slice(0, STEPS) };
}

const COMMANDS = { worker: ['/wait'], server: ['/serve'], job: ['true'] };

function definitionOf({ name, kind, restart, mount, volume, after }: Service, all: Service[]): object {
  const volumes = [];
  if (mount) volumes.push(`./${mount.path}:/project/${mount.path}:${mount.mode}`);
  if (volume) volumes.push(volume === 'named' ? `${name}:/volumes/data` : '/volumes/data');
  const dependency = all.find((other) => other.name === after);
  const condition = dependency?.kind === 'job' ? 'service_completed_successfully' : 'service_started';
  return {
    image: 'shoal/busybox:test',
    pull_policy: 'never',
    command: COMMANDS[kind],
    environment: { RELEASE: `\${RELEASE_${name}:-0}` },
    restart,
    labels: kind === 'job' ? { ends: 'true' } : undefined,
    ports: kind === 'server' ? ['$PORT:80'] : undefined,
    volumes: volumes.length > 0 ? volumes : undefined,
    depends_on: dependency && { [dependency.name]: { condition } },
  };
}

export function scriptOf({ services, steps }: Sequence): string {
  const named = services.filter(({ volume }) => volume === 'named');
  const project = {
    services: Object.fromEntries(services.map((one) => [one.name, definitionOf(one, services)])),
    volumes: Object.fromEntries(named.map(({ name }) => [name, {}])),
  };
  const files = new Set(services.flatMap(({ mount }) => mount?.file ?? []));
  const lines = [
    '# a generated sequence',
    `cat >compose.yaml <<'YAML'\n${stringify(project, { aliasDuplicateObjects: false })}YAML`,
    'echo TARGET=staging >.env',
    'mkdir out',
    ...[...files].map((file) => `create ${file}`),
    ...steps,
  ];
  return `${lines.join('\n')}\n`;
}
