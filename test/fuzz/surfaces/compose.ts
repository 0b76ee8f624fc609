/** Compose files, through the loader and the agent's check of the specifications. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { loadCompose } from '../../../cli/compose/load.ts';
import { ComposeError } from '../../../cli/compose/report.ts';
import type { Random } from '../../../protocol/base/random.ts';
import { checkSpec } from '../../../protocol/model/services/check.ts';
import { chance } from '../../../sim/faults/draws.ts';
import { pick } from '../../../sim/run/event.ts';
import { VARIABLES } from '../../unit/compose/real/variables.ts';
import { readStructure, STRUCTURES } from '../../unit/compose/structures/read.ts';
import { donorsOf, mutate, mutateBytes, mutateText } from '../mutate.ts';
import { makeFolder, refused, type Surface } from '../surface.ts';

const REAL = join(import.meta.dirname, '../../unit/compose/real');
const TEXTS = [
  ...readdirSync(REAL).flatMap((name) =>
    name.endsWith('.yml') ? readFileSync(join(REAL, name), 'utf8') : [],
  ),
  ...STRUCTURES.map((name) => readStructure(name).text),
];
const PROJECTS = TEXTS.map((text) => parse(text, { merge: true, maxAliasCount: -1, logLevel: 'silent' }));
const DONORS = donorsOf(PROJECTS);

const PARTS = ['volumes', 'networks', 'secrets', 'configs'];

/**
 * Returns a project with one service, and only with what that service names. Of other services it keeps the
 * image.
 */
function around(project: Record<string, object | null>, name: string, service: unknown) {
  const text = JSON.stringify(service);
  const named = (key: string) =>
    Object.entries(project[key] ?? {}).filter(([other]) => new RegExp(`[":]${other}[":]`).test(text));
  const parts = PARTS.filter((key) => named(key).length > 0).map((key) => [
    key,
    Object.fromEntries(named(key)),
  ]);
  const others = Object.fromEntries(named('services').map(([other]) => [other, { image: 'other' }]));
  return { ...Object.fromEntries(parts), services: { ...others, [name]: service } };
}

/** Most of the time goes into reading YAML, so most inputs are short. */
const SAMPLES = PROJECTS.flatMap((project) =>
  Object.entries(project.services ?? {}).map(([name, service]) => ({
    name,
    project: around(project, name, service),
  })),
);
const SHORT_TEXTS = SAMPLES.map(({ project }) => stringify(project));

function make(random: Random): Uint8Array {
  const isWhole = chance(random, 0.15);
  const text = pick(random, isWhole ? TEXTS : SHORT_TEXTS);
  if (chance(random, 0.02)) return mutateBytes(random, Buffer.from(text));
  if (chance(random, 0.1)) return Buffer.from(mutateText(random, text));
  const { project, name } = pick(random, SAMPLES);
  const { services } = project;
  const changed = chance(random, 0.15)
    ? mutate(random, isWhole ? pick(random, PROJECTS) : project, DONORS)
    : { ...project, services: { ...services, [name]: mutate(random, services[name], DONORS) } };
  // JSON is YAML too, and much faster to write.
  return Buffer.from(JSON.stringify(changed));
}

/** Moves every path into the folder, since the loader reads the files that a compose file names. */
const confined = (input: Uint8Array, folder: string): Buffer => {
  const text = Buffer.from(input).toString('latin1').replace(/\.\.+/g, '.');
  return Buffer.from(
    text.replace(/(?<![\w./~])\/(?!\/)|(?<=[$\\]\w*)\/|(?<![\w/]:|[\w./~])\/(?=\/)/g, `${folder}/`),
    'latin1',
  );
};

export const surface: Surface = {
  round: 500,
  make,
  open() {
    const cwd = makeFolder();
    cpSync(join(REAL, 'files'), join(cwd, 'files'), { recursive: true });
    const options = { files: ['compose.yml'], stack: 'st', cwd, env: { ...VARIABLES, HOME: cwd } };
    return {
      give(input) {
        writeFileSync(join(cwd, 'compose.yml'), confined(input, cwd));
        try {
          return loadCompose(options)
            .services.map(checkSpec)
            .every((verdict) => 'spec' in verdict || refused(verdict.why));
        } catch (error) {
          if (!(error instanceof ComposeError)) throw error;
          const [first, ...mistakes] = error.message.split('\n');
          const stray = mistakes.find((line) => !/^(\S.*:\d+:\d+: |compose\.yml: |and \d+ more$)/.test(line));
          if (stray !== undefined) throw new Error(`a line names no place: ${JSON.stringify(stray)}`);
          for (const line of mistakes) refused(line);
          return refused(first!);
        }
      },
      close: () => rmSync(cwd, { recursive: true }),
    };
  },
};
