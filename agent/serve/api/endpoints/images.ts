/** Endpoints that receive locally built images, and that list and prune the images of all hosts. */

import { z } from 'zod';
import type { BuildPlatforms, ImageList } from '../../../../protocol/base/contract/images.ts';
import { imageNameFault } from '../../../../protocol/base/formats/image-name.ts';
import { platformOf } from '../../../../protocol/base/formats/platform.ts';
import { isStackOfUser, restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import { parseUploadName } from '../../../../protocol/base/formats/upload-name.ts';
import { architectureFault } from '../../../../protocol/control/guards/processors.ts';
import { refuseImageUpload } from '../../../../protocol/control/users/builds.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import { checkSpec } from '../../../../protocol/model/services/check.ts';
import { serviceNamed } from '../../../../protocol/model/services/find.ts';
import { listAutoUpdates } from '../../../../protocol/views/queries/auto-updates.ts';
import { hostsMeetingConstraints } from '../../../../protocol/views/queries/platforms.ts';
import { ApiError } from '../../../base/api-error.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import { askHosts, hostsNotLeft } from '../../../between/calls/ask-hosts.ts';
import { isRegistryDenial } from '../../../drivers/engine/docker/registry-login.ts';
import type { Engine, ExecSession } from '../../../drivers/engine/engine.ts';
import { findEmulatedPlatforms, type PlatformsContext } from '../../../features/gather/platforms.ts';
import { remoteImageListOrPrune } from '../../../features/images/call-images.ts';
import type { ImageManager } from '../../../features/images/open.ts';
import { loadImageArchive } from '../../../features/images/take.ts';
import type { ImageUploads } from '../../../features/images/uploads/open.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiHandlers, type ApiRequest, memberOf, readState } from '../../requests/handler.ts';

type Parts = PlatformsContext & { engine: Engine; images: ImageManager };

/** Timeouts for a host's answer. The result names the hosts that are left out. */
const LIST_MS = 12_000;
const PRUNE_MS = 120_000;

const built = z.strictObject({
  tag: z.string().min(1).max(500),
  from: z.string().min(1).max(500).optional(),
});

function engineDown(error: unknown): never {
  throw new ApiError('NOT_RUNNING', firstLineOf(error));
}

async function onAllHosts(member: Parts, isPruned: boolean): Promise<ImageList> {
  const asked = await askHosts(member, hostsNotLeft(member), isPruned ? PRUNE_MS : LIST_MS, {
    here: isPruned ? member.images.prune : member.images.list,
    there: (stream, peer) => remoteImageListOrPrune(stream, peer, isPruned),
  });
  const named = member.loop
    .read((state) => asked.map((one) => ({ ...one, host: hostName(state, one.host) })))
    .sort((a, b) => a.host.localeCompare(b.host));
  const answers = named.flatMap((one) => ('answer' in one ? [{ ...one.answer, host: one.host }] : []));
  return {
    images: answers.flatMap(({ host, images }) => images.map((image) => ({ host, ...image }))),
    silent: named.flatMap((one) => ('reason' in one ? [one] : [])),
    faults: answers.flatMap(({ host, faults }) => faults.map((reason) => ({ host, reason }))),
  };
}

const fitBody = z.strictObject({ services: z.array(z.unknown()), platform: z.string().max(100).optional() });

/** Skips wrong specifications: the deploy names their faults. */
async function fitOf(
  member: Parts,
  { services, platform }: z.infer<typeof fitBody>,
): Promise<BuildPlatforms> {
  const specs = services.map(checkSpec).flatMap((checked) => ('spec' in checked ? checked.spec : []));
  const emulated = await findEmulatedPlatforms(member, specs);
  return member.loop.read((state) => {
    const faults = specs.map((spec) => {
      const images = platform ? { [spec.TaskTemplate.ContainerSpec.Image]: [platform] } : {};
      const wanted = { spec, held: serviceNamed(state, spec.Name), pin: null };
      return architectureFault(state, wanted, { images, ...emulated });
    });
    const ofEach = specs
      .map((spec) =>
        hostsMeetingConstraints(state, spec).flatMap((host) => (host.arch ? platformOf(host) : [])),
      )
      .filter(({ length }) => length > 0);
    const shared = ofEach.flat().filter((one) => ofEach.every((others) => others.includes(one)));
    const counted = [...Map.groupBy(shared.sort(), (one) => one)].sort(([, a], [, b]) => b.length - a.length);
    return { platforms: counted.map(([one]) => one), fault: faults.find(Boolean) ?? null };
  });
}

/**
 * Returns null for an admin's own name, whose archive goes to Docker as it is. Refuses what a deployer may
 * not send (rule A12).
 */
function uploadsFor(request: ApiRequest<Parts>, image: string): ImageUploads | null {
  const user = restrictedUser(request.caller.user);
  if (user) orFail(refuseImageUpload(user, image));
  else if (!parseUploadName(image)) return null;
  const fault = imageNameFault(image);
  if (fault) throw new ApiError('BAD_REQUEST', fault);
  const { uploads } = memberOf(request).images;
  return uploads ?? engineDown('the container engine of this host does not support images');
}

async function isPullDenied(engine: Engine, image: string): Promise<boolean> {
  const found = await engine.readTag({ image, need: 'always' });
  return found !== null && 'why' in found && isRegistryDenial(found.why);
}

export const imageEndpoints = {
  'POST /images/fit': async (request) => ({
    data: await fitOf(memberOf(request), validateBody(fitBody, request.body)),
  }),
  'GET /images': async (request) => ({ data: await onAllHosts(memberOf(request), false) }),
  'GET /image-updates': async (request) => ({ data: readState(request, listAutoUpdates) }),
  'POST /images/prune': async (request) => ({ data: await onAllHosts(memberOf(request), true) }),
  'POST /images/:image/built': async (request) => {
    const { tag, from } = validateBody(built, request.body);
    const image = request.params['image'] ?? '';
    await memberOf(request).images.built(image, tag, from).catch(engineDown);
    return { data: { image } };
  },
  'GET /images/:image': async (request) => {
    const { engine, images } = memberOf(request);
    const image = request.params['image'] ?? '';
    const user = restrictedUser(request.caller.user);
    // Tell a deployer which name to use instead of refusing, since a refusal would be recorded as an event at
    // each deploy.
    if (user && isStackOfUser(user, request.query.get('stack')) && !parseUploadName(image))
      return { data: { isHere: false, needsUploadName: true } };
    const uploads = uploadsFor(request, image);
    // A deploy asks this before it names the image, and sends nothing if the image is here.
    images.hold(image);
    const isHere = await engine.hasImage(image).catch(engineDown);
    if (!uploads && request.query.get('pull') === 'check')
      return { data: { isHere, isPullDenied: await isPullDenied(engine, image) } };
    if (isHere) return { data: { isHere, chains: [] } };
    const chains = uploads ? uploads.chains(engine, image) : engine.layerChains();
    // Only the containerd image store has a root of its own. A deployer's archive is completed before Docker
    // gets it.
    const needsOci = !uploads && readState(request, ({ local }) => local.engine?.imagesRoot !== undefined);
    return { data: { isHere, chains: await chains.catch(engineDown), ...(needsOci && { needsOci }) } };
  },
} satisfies Partial<ApiHandlers<Parts>>;

const wanted = z.strictObject({ image: z.string().min(1).max(500) });

export async function beginImageUpload(request: ApiRequest<Parts>): Promise<ExecSession> {
  const { image } = validateBody(wanted, request.body);
  const { engine } = memberOf(request);
  const uploads = uploadsFor(request, image);
  return uploads
    ? uploads.take(engine, image, request.caller.user?.name)
    : loadImageArchive(engine, image, false);
}
