/** Copies a Compose project into a folder of the test, in a form that needs no Docker. */

import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { filesOf, type Project } from '../../docs/dry-run.ts';

export const FILE = 'compose.yml';

/** Containers of such an image end with code 0. */
export const JOB_IMAGE = 'stand-in/job';

type Settings = string[] | Record<string, unknown>;

export interface FileService {
  image?: string;
  build?: unknown;
  pull_policy?: string;
  environment?: Settings;
  labels?: Settings;
  ports?: unknown[];
  volumes?: unknown[];
  network_mode?: string;
  depends_on?: string[] | Record<string, { condition?: string }>;
  deploy?: { replicas?: number };
}

type Declared = Record<string, { external?: unknown; name?: string } | null>;

export interface ComposeFile {
  services: Record<string, FileService>;
  volumes?: Declared;
  secrets?: Declared;
  configs?: Declared;
}

/** Lists the folders in `parent` that have a compose file. */
export const projectsIn = (parent: string): string[] =>
  readdirSync(parent)
    .map((name) => join(parent, name))
    .filter((folder) => existsSync(join(folder, FILE)));

function useStandInImages({ services }: ComposeFile): void {
  const isAwaited = (name: string): boolean =>
    Object.values(services).some(
      ({ depends_on: all }) =>
        !Array.isArray(all) && all?.[name]?.condition === 'service_completed_successfully',
    );
  for (const [name, service] of Object.entries(services)) {
    if (service.build) {
      service.image ??= `stand-in/${name.toLowerCase()}:1`;
      delete service.build;
      delete service.pull_policy;
    }
    if (isAwaited(name)) service.image = `${JOB_IMAGE}:1`;
  }
}

/** Makes the files that the project leaves to its user, and returns its compose file. */
export function copyProject(from: string, to: string): ComposeFile {
  cpSync(from, to, { recursive: true });
  const file = parse(readFileSync(join(to, FILE), 'utf8'), {
    merge: true,
    logLevel: 'error',
    maxAliasCount: -1,
  });
  // Services that come from one anchor must not share their edits.
  const own: ComposeFile = JSON.parse(JSON.stringify(file));
  useStandInImages(own);
  const paths = filesOf(own as Project).map((path) => join(to, path));
  for (const path of paths.filter((one) => one.startsWith(`${to}/`) && !existsSync(one))) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '# made by the user\n');
  }
  return own;
}

/** Lists the names of the volumes, secrets or configs that the file expects to exist. */
export const externalNames = (declared: Declared = {}): string[] =>
  Object.entries(declared ?? {}).flatMap(([key, one]) =>
    one?.external ? (one.name ?? Object(one.external).name ?? key) : [],
  );
