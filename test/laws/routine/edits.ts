/** The edits that a project gets in its everyday life. */

import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { imageRepository } from '../../../protocol/base/formats/image-name.ts';
import { specImage } from '../../../protocol/model/services/image.ts';
import { portsOf } from '../../../protocol/model/services/parts.ts';
import { volumeSources } from '../../../protocol/model/volumes/of-slot.ts';
import type { ComposeFile, FileService } from './projects.ts';

export interface Editing {
  file: ComposeFile;
  /** a deployed service of the file, and how the mesh has stored it */
  service: FileService;
  spec: ServiceSpec;
  /** all services that the mesh has stored */
  specs: ServiceSpec[];
  /** differs from edit to edit */
  number: number;
  /** Gives the tag of this image a new digest in the registry. */
  push(image: string): void;
}

function withSetting(settings: FileService['environment'], name: string, value: string) {
  if (!Array.isArray(settings)) return { ...settings, [name]: value };
  return [...settings.filter((line) => line.split('=')[0] !== name), `${name}=${value}`];
}

const namesOf = (settings: FileService['environment']): string[] =>
  Array.isArray(settings) ? settings.map((line) => line.split('=')[0]!) : Object.keys(settings ?? {});

function newService({ file, number }: Editing, service: FileService): void {
  file.services[`added${number}`] = service;
}

const repositoryOf = (spec: ServiceSpec): string => imageRepository(specImage(spec));

/** A pipeline pushes the image of an application, and Docker renews its official images. */
function moveTags({ specs, push }: Editing): void {
  const ofData = specs.filter((spec) => volumeSources(spec).length > 0).map(repositoryOf);
  for (const repository of new Set(specs.map(repositoryOf)))
    if (!repository.includes('/') || !ofData.includes(repository)) push(repository);
}

export const EDITS = {
  nothing: () => undefined,
  'new image': ({ service, spec, number }) => {
    service.image = `${repositoryOf(spec)}:release${number}`;
  },
  'moved tags': moveTags,
  'new variable': ({ service, number }) => {
    service.environment = withSetting(service.environment, `ADDED_${number}`, 'on');
  },
  'changed variable': ({ service, number }) => {
    const [name = 'ADDED'] = namesOf(service.environment);
    service.environment = withSetting(service.environment, name, `value${number}`);
  },
  'removed variable': ({ service }) => {
    const { environment: all = [] } = service;
    service.environment = Array.isArray(all)
      ? all.slice(1)
      : Object.fromEntries(Object.entries(all ?? {}).slice(1));
  },
  'new label': ({ service, number }) => {
    service.labels = withSetting(service.labels, 'com.example.release', `${number}`);
  },
  'new port': ({ service, number }) => {
    if (service.network_mode) return;
    service.ports = [...(service.ports ?? []), `${23_000 + number}:${24_000 + number}`];
  },
  'removed port': ({ service }) => {
    service.ports?.pop();
  },
  'new volume': ({ file, service, number }) => {
    service.volumes = [...(service.volumes ?? []), `added${number}:/added${number}`];
    file.volumes = { ...file.volumes, [`added${number}`]: null };
  },
  'more replicas': ({ service, spec }) => {
    const replicas = spec.Mode?.Replicated?.Replicas;
    if (service.deploy?.replicas && replicas && volumeSources(spec).length === 0)
      service.deploy.replicas = replicas + 1;
  },
  'new service': (editing) => newService(editing, { image: 'example/worker:1' }),
  'new service with a domain': (editing) => {
    // A project with a proxy of its own has taken the ports of shoal's.
    const ports = editing.specs.flatMap(portsOf).map(({ PublishedPort }) => PublishedPort);
    if (ports.includes(80) || ports.includes(443)) return;
    const labels = { 'shoal.host': `http://added${editing.number}.example.test` };
    newService(editing, { image: 'nginx', labels });
  },
  'new database': (editing) => {
    const { file, number } = editing;
    newService(editing, { image: 'postgres:17', volumes: [`rows${number}:/var/lib/postgresql/data`] });
    file.volumes = { ...file.volumes, [`rows${number}`]: null };
  },
} satisfies Record<string, (editing: Editing) => void>;

export type Edit = keyof typeof EDITS;
