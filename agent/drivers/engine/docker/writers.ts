/** Lists the running containers of an engine that write volumes, whoever has started them (rule D16). */

import type { ContainerPlan, VolumeWriterContainer } from '../../../../protocol/base/engine.ts';
import { isImageId } from '../../../../protocol/base/formats/image-name.ts';
import { CLAIM_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { volumeWriterFromLabels, whyBlockedByWriter } from '../../../../protocol/model/volumes/writers.ts';
import { volumesWrittenByPlan } from '../../../../protocol/model/volumes/written.ts';
import { StartBlocked } from '../contract.ts';
import type { Labels } from '../owner.ts';
import type { DockerApi } from './connection.ts';
import { stillRunning } from './listed.ts';

/** The fields that are read from Docker's list of running containers. */
interface Listed {
  Id: string;
  Names: string[];
  Image: string;
  State: string;
  Labels: Labels | null;
  Mounts: { Type: string; Name?: string; Source: string; RW: boolean }[] | null;
}

export async function listVolumeWriters(
  connection: DockerApi,
  volumes: readonly string[],
  ms: number,
): Promise<VolumeWriterContainer[]> {
  const listed = await connection.call<Listed[]>('list containers', ms, (docker) => docker.listContainers());
  const writtenBy = ({ Mounts }: Listed): string[] =>
    (Mounts ?? [])
      .flatMap(({ Type, Name = '', Source, RW }) => (RW ? (Type === 'volume' ? Name : Source) : []))
      .filter((volume) => volumes.includes(volume));
  const mounting = listed.filter((container) => writtenBy(container).length > 0);
  const writers = await stillRunning(connection, mounting, ms);
  return Promise.all(writers.map((container) => describe(connection, container, writtenBy(container), ms)));
}

async function describe(
  connection: DockerApi,
  { Id, Names, Image, Labels }: Listed,
  volumes: string[],
  ms: number,
): Promise<VolumeWriterContainer> {
  // A container has one more name for each link to it, such as `/web/db`.
  const name = Names.find((one) => one.lastIndexOf('/') === 0)?.slice(1) ?? Id;
  // The list shows an image's id instead of its name if the tag now refers to another image.
  const inspect = () =>
    connection.call<{ Config: { Image: string } }>('show a container', ms, (docker) =>
      docker.getContainer(Id).inspect(),
    );
  const given = isImageId(Image) ? await inspect().catch(() => null) : null;
  return volumeWriterFromLabels(name, given?.Config.Image ?? Image, Labels ?? {}, volumes);
}

/**
 * Runs a start, unless another writer blocks it. Starts that are under way count as writers, since the engine
 * does not list them yet.
 */
export function createSoleWriterGuard(connection: DockerApi, ms: number) {
  const underWay = new Set<VolumeWriterContainer>();
  return async <T>(plan: ContainerPlan, start: () => Promise<T>): Promise<T> => {
    const { name, image, claim, labels, soleWriter } = plan;
    const earlier = [...underWay];
    const volumes = [...volumesWrittenByPlan(plan), ...(soleWriter?.volumes ?? [])];
    const own = volumeWriterFromLabels(name, image, { ...labels, [CLAIM_LABEL]: claim }, volumes);
    underWay.add(own);
    try {
      if (!soleWriter) return await start();
      const writers = [...earlier, ...(await listVolumeWriters(connection, soleWriter.volumes, ms))];
      const others = writers.filter(({ container }) => container !== name);
      const why = whyBlockedByWriter(soleWriter, others);
      if (why !== null) throw new StartBlocked(why);
      return await start();
    } finally {
      underWay.delete(own);
    }
  };
}
