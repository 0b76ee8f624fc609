/** The first tab of a service: its problems, update, tasks, and what it is connected to. */

import { Fragment } from 'preact';
import type { ServiceInfo, VolumeInfo } from '../../../../../protocol/base/contract/api.ts';
import { imageWithShortDigest } from '../../../../../protocol/base/formats/image-name.ts';
import { autoscaleText } from '../../../../../protocol/base/words/autoscale.ts';
import { describeVolumeCopy } from '../../../../../protocol/base/words/volume-info.ts';
import { mesh } from '../../connection/index.ts';
import { type Column, Facts, links, Section, State, Table } from '../../parts/index.ts';
import { AutoUpdatesOf } from './auto-updates.tsx';
import { ProblemsOf, Update } from './problems.tsx';
import { Runs } from './runs.tsx';
import { Tasks } from './tasks.tsx';

const MODES: Record<ServiceInfo['mode'], string> = {
  replicated: 'replicated',
  global: 'global: one task on each host',
  'replicated-job': 'job: its tasks run to completion',
  'global-job': 'global job: one run on each host',
};

const linked = (names: readonly string[], href: (name: string) => string) =>
  names.length > 0 &&
  names.map((name, at) => (
    <Fragment key={name}>
      {at > 0 && ', '}
      <a href={href(name)}>{name}</a>
    </Fragment>
  ));

export function Overview({
  service,
  onRestart,
}: {
  service: ServiceInfo;
  onRestart: (task: string) => void;
}) {
  const { name, image, digest, mode, ports, networks, dependsOn } = service;
  const { domains = [], services = [] } = mesh.value ?? {};
  const served = domains.filter(({ routes }) => routes.some((route) => route.service === name));
  const dependants = services.filter((other) => other.dependsOn.some((one) => one.service === name));
  return (
    <>
      <ProblemsOf services={[service]} />
      <Update service={service} title="Update" />
      {service.schedule !== undefined && <Runs service={service} />}
      <Tasks services={[service]} onRestart={service.schedule === undefined ? onRestart : undefined} />
      <AutoUpdatesOf services={[service]} />
      <div class="columns">
        <Section title="About" actions={<a href={links.timeline({ service: name })}>Timeline</a>}>
          <Facts
            facts={[
              [
                'Image',
                <code key="image">
                  {imageWithShortDigest(digest && !image.includes('@') ? `${image}@${digest}` : image)}
                </code>,
              ],
              ['Mode', MODES[mode]],
              ['Autoscaling', service.autoscale && `It ${autoscaleText(service.autoscale)}.`],
              ['Ports', ports.join(', ')],
              [
                'Domains',
                linked(
                  served.map((one) => one.name),
                  (one) => links.domains({ name: one }),
                ),
              ],
              ['Networks', networks.join(', ')],
              [
                'Depends on',
                linked(
                  dependsOn.map((one) => one.service),
                  links.service,
                ),
              ],
              [
                'Needed by',
                linked(
                  dependants.map((one) => one.name),
                  links.service,
                ),
              ],
            ]}
          />
        </Section>
        <Volumes volumes={volumesOf([service])} />
      </div>
    </>
  );
}

function VolumeState({ volume }: { volume: VolumeInfo }) {
  if (volume.lostOn !== undefined) return <State tone="bad">lost: waiting for a restore</State>;
  const used = volume.copies.filter(({ isUsed }) => isUsed);
  const away = used.find(({ state, isMissing }) => state !== 'alive' || isMissing);
  if (away) return <State tone="bad">{describeVolumeCopy(volume, away)}</State>;
  return volume.usedBy.length > 0 ? <State tone="ok">in use</State> : <State tone="idle">unused</State>;
}

export const VOLUME_COLUMNS: Column<VolumeInfo>[] = [
  {
    title: 'Volume',
    cell: ({ name, unnamed }) => (
      <a class="service-text" href={links.volumes({ name })}>
        {unnamed ? `${unnamed.path} of ${unnamed.task}` : name}
      </a>
    ),
  },
  {
    title: 'Host',
    cell: ({ host, copies }) => linked(host ? [host] : copies.map((copy) => copy.host), links.host),
  },
  { title: 'State', cell: (volume) => <VolumeState volume={volume} /> },
];

export function volumesOf(services: readonly ServiceInfo[]): VolumeInfo[] {
  const names = new Set(services.map(({ name }) => name));
  return mesh.value?.volumes.filter((volume) => volume.services.some((name) => names.has(name))) ?? [];
}

function Volumes({ volumes }: { volumes: readonly VolumeInfo[] }) {
  if (volumes.length === 0) return null;
  return (
    <Section title="Volumes" note="Tasks run where their data is">
      <Table label="Volumes" rows={volumes} keyOf={({ name }) => name} columns={VOLUME_COLUMNS} />
    </Section>
  );
}
