/**
 * `shoal deploy --check`: finds the mistakes of compose files without an agent, and says what it could not
 * check.
 */
import { checkDeployOffline } from '../../../agent/features/offline-check.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { CommandError, EXIT } from '../../base/failure.ts';
import { count, oneLine } from '../../base/output/output.ts';
import type { Loaded } from '../../compose/load.ts';
import { placeOf } from '../../compose/read/position.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { tellResults } from '../../follow/results.ts';
import { missingSource } from '../build/checksum.ts';
import { asIfBuilt } from '../build/images.ts';
import { tellFileNotes } from './file-notes.ts';
import { nonEmptyBind } from './local-files.ts';
import type { DeployOptions } from './steps.ts';

type Mount = { Type?: string; Source?: string };

function sourcesOf(services: readonly ServiceSpec[], type: 'bind' | 'volume'): string[] {
  const mounts = services.flatMap(
    ({ TaskTemplate }) => (TaskTemplate.ContainerSpec['Mounts'] ?? []) as Mount[],
  );
  return [...new Set(mounts.flatMap(({ Type, Source }) => (Type === type && Source ? Source : [])))];
}

/** Returns the services as an agent would get them: with their builds marked, and as JSON. */
function asSent({ services, builds }: Loaded, { build }: DeployOptions): ServiceSpec[] {
  const built = builds.filter(({ isNamed }) => !isNamed || build !== false);
  return JSON.parse(JSON.stringify(asIfBuilt(services, built)));
}

function uncheckedOf({ services, builds, externalNetworks }: Loaded): string[] {
  const unchecked = [
    builds.length > 0 ? 'images and builds' : 'images',
    'placement',
    'conflicts with what is deployed',
  ];
  if (sourcesOf(services, 'bind').length > 0) unchecked.push('bind mounts');
  return [...unchecked, ...externalNetworks.map((name) => `external network ${name}`)];
}

/** A missing Dockerfile is only a note, since the image may exist already. */
function missingDockerfiles({ builds }: Loaded, { build }: DeployOptions): string[] {
  return builds.flatMap((wanted) => {
    const missing = build !== false && missingSource(wanted);
    return missing ? `${wanted.image} cannot be built, since ${missing} does not exist` : [];
  });
}

function uncopiedBinds({ services, binds }: Loaded): string[] {
  const mounted = sourcesOf(services, 'bind');
  const local = binds.filter(({ path, isOfProject }) => isOfProject && mounted.includes(path));
  return local
    .flatMap(nonEmptyBind)
    .map(
      ({ written, path }) =>
        `${written} is not copied to the hosts, so the deploy needs a host that has ${path}`,
    );
}

export function checkFiles(
  context: Context,
  loaded: Loaded,
  options: DeployOptions,
  argumentNotes: readonly string[],
): number {
  const { stack, composeFiles: files } = loaded;
  tellFileNotes(context, loaded.notes, options.verbose);
  const checked = checkDeployOffline(stack, asSent(loaded, options), loaded.files);
  if ('code' in checked) throw new CommandError(checked);
  const missing = missingDockerfiles(loaded, options);
  checked.notes.push(...argumentNotes, ...missing, ...uncopiedBinds(loaded));
  tellResults(context, [checked]);
  const services = loaded.services.map(({ Name }) => Name);
  const volumes = sourcesOf(loaded.services, 'volume');
  const unchecked = [...uncheckedOf(loaded), ...checked.assumed];
  const leftOut = loaded.alsoInFile;
  if (context.json) {
    const ofFiles = loaded.notes.map(({ at, key, message }) => `${placeOf(at)}: ${key}: ${message}`);
    const notes = [...ofFiles, ...checked.notes];
    sayJson(context, { data: { stack, files, services, volumes, notes, unchecked, leftOut } });
    return EXIT.done;
  }
  const counts = [count(services.length, 'service')];
  if (volumes.length > 0) counts.push(count(volumes.length, 'volume'));
  const verdict =
    missing.length > 0 ? `valid, but ${count(missing.length, 'image')} cannot be built` : 'fine';
  context.say(`${files.join(' and ')} ${files.length === 1 ? 'is' : 'are'} ${verdict}: ${counts.join(', ')}`);
  context.say(`not checked, since that needs a mesh: ${unchecked.map(oneLine).join(', ')}`);
  if (leftOut.length > 0)
    context.say(`not checked, since this deploy leaves them out: ${leftOut.join(', ')}`);
  return EXIT.done;
}
