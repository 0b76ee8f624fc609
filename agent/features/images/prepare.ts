/** Makes an image present on a host before a task there needs it. Also serves the call `prepareImage`. */

import { z } from 'zod';
import { cleanPath } from '../../../protocol/base/formats/folder.ts';
import { withoutDigest } from '../../../protocol/base/formats/image-name.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { ApiError, OutcomeUnknown } from '../../base/api-error.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';
import { CallRefused } from '../../between/calls/opening.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import type { OnProgress, Operation } from '../../between/operations/operation.ts';
import { keepOriginalError, runStepOnHost } from '../../between/operations/step.ts';
import type { DockerApi } from '../../drivers/engine/docker/connection.ts';
import { ensureImage } from '../../drivers/engine/docker/image.ts';
import { createPuller } from '../../drivers/engine/docker/pull.ts';
import { ENGINE_TIMING } from '../../drivers/engine/timing.ts';
import { registryLoginReader } from '../../drivers/files/from-core.ts';
import { validateBody } from '../inputs/body.ts';
import type { ImageLoadContext } from './call-image.ts';
import { fetchImageFromMesh } from './fetch.ts';
import type { ImageTransfers } from './transfers.ts';

const pullBody = z.object({
  image: z.string(),
  policy: z.enum(['always', 'never', 'mesh']).optional(),
  platform: z.string().optional(),
});

export type ImagePull = z.infer<typeof pullBody>;

export interface PreparedImage {
  id: string;
  /** paths that it declares as volumes */
  volumes: string[];
}

export type ImagePullContext = AskContext &
  ImageLoadContext & {
    images: ImageTransfers;
    /** null: the engine is not Docker */
    docker: DockerApi | null;
    closing: AbortSignal;
  };

/**
 * Makes an image present on this host. Reports the progress as a text and a counter that rises whenever bytes
 * move. An engine other than Docker has no images.
 */
export const prepareImage =
  (member: ImagePullContext, body: unknown): Operation<Partial<PreparedImage>> =>
  async (report) => {
    const { image, policy, platform } = validateBody(pullBody, body);
    const { docker } = member;
    if (!docker) return {};
    const { track, transferOf } = member.images;
    const stop = everySeconds(1, () => {
      const { text = '', moves = 0 } = transferOf(image) ?? {};
      report({ progress: [text, `${moves}`] });
    });
    await track(image, async (count) => {
      if (policy !== 'mesh') {
        const pull = createPuller(
          docker,
          ENGINE_TIMING,
          registryLoginReader(member.loop),
          (_image, _origin, bring) => bring(count),
        );
        await ensureImage(docker, image, ENGINE_TIMING.callMs, pull, { policy, platform });
      } else if (!(await member.engine.hasImage(image))) await fetchImageFromMesh(member, image, count);
    }).finally(stop);
    const { Id, Config } = await docker.call<{ Id: string; Config?: { Volumes?: object | null } }>(
      `look for image ${image}`,
      ENGINE_TIMING.callMs,
      { path: `/images/${image}/json` },
    );
    return { id: Id, volumes: Object.keys(Config?.Volumes ?? {}).map(cleanPath) };
  };

/** Makes an image present on a host. Throws ApiError. */
export function prepareImageOn(
  member: ImagePullContext,
  host: HostId,
  body: ImagePull,
  report: OnProgress,
): Promise<Partial<PreparedImage>> {
  const step = { call: 'prepareImage', body, here: prepareImage(member, body), failure: keepOriginalError };
  return runStepOnHost<Partial<PreparedImage>>(member, host, step, report, member.closing).catch((error) => {
    const fault = `${calledHostOf(member, host).name} could not get image ${withoutDigest(body.image)}`;
    // A host that was not asked pulls when its task starts.
    const isUnasked = error instanceof CallRefused && ['UNREACHABLE', 'BAD_REQUEST'].includes(error.code);
    if (!isUnasked && !(error instanceof OutcomeUnknown))
      throw new ApiError('BAD_SPEC', `${fault}, so nothing was stopped: ${oneLineOf(error)}`);
    report({ note: `${fault} beforehand: ${error.message}` });
    return {};
  });
}
