/**
 * `docker stack deploy` adds the digest of the moment to each tag of its file. That is nobody's change, so a
 * service with data is treated as by `shoal deploy` (rule N4).
 */

import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { digestOf } from '../../../../protocol/base/formats/image-name.ts';
import { PULL_POLICY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { IMAGE_LABEL } from '../../../../protocol/base/formats/spec.ts';
import { shellQuote } from '../../../../protocol/base/text/shell-word.ts';
import { isImageOfTag, specImage, withImage } from '../../../../protocol/model/services/image.ts';
import {
  digestsToCompare,
  type FileTag,
  findMovedTags,
  type MovedTag,
} from '../../../../protocol/views/queries/moved-tags.ts';
import { type FoundTag, fileTagOf } from '../../../../protocol/views/queries/tags.ts';
import { isOfStackDeploy } from '../../../../protocol/views/swarm/given-spec.ts';
import { DockerError, type DockerRequest } from '../handler.ts';
import { readSwarm, requireSwarmMember } from './core.ts';
import { registryLoginIn } from './registry.ts';

/**
 * Gives a client's service the image that it is to run, with a warning if that is not the newest. `merged`
 * also has the stored settings that the client cannot send.
 */
export async function withImageOfStackFile(
  request: DockerRequest,
  sent: ServiceSpec,
  merged = sent,
): Promise<{ spec: ServiceSpec; warnings: string[] }> {
  const asSent = { spec: sent, warnings: [] };
  const written = sent.Labels?.[IMAGE_LABEL] ?? '';
  const digest = digestOf(specImage(sent));
  if (!isOfStackDeploy(sent) || !digest || !isImageOfTag(specImage(sent), written)) return asSent;
  const tag = readSwarm(request, (state) => fileTagOf(state, withImage(merged, written)));
  const held = tag?.source?.spec;
  if (!tag || (held && digestOf(specImage(held)) === digest)) return asSent;
  const moved = await judgeTag(request, tag, digest);
  if (!moved) return asSent;
  if (moved.verdict === 'unclear')
    throw new DockerError(
      400,
      `${sent.Name} has data, and its tag ${moved.image} points to a new image: under deploy.labels, write \`${PULL_POLICY_LABEL}: always\` to follow the tag, or \`${PULL_POLICY_LABEL}: missing\` to keep the present image`,
    );
  const update = `docker service update --image ${shellQuote(moved.image)} ${shellQuote(sent.Name)}`;
  const warning = `${sent.Name} does not get the newer image of ${moved.image} unasked: \`${update}\` takes it`;
  const isHeld = held && digestOf(specImage(held)) === moved.digest;
  const image = moved.digest ? `${moved.image}@${moved.digest}` : moved.image;
  return {
    spec: isHeld ? withImageOf(held, sent) : withImage(sent, image),
    warnings: moved.verdict === 'kept' ? [warning] : [],
  };
}

/** Asks the registry again only if the digest alone does not decide. */
async function judgeTag(request: DockerRequest, tag: FileTag, digest: string): Promise<MovedTag | undefined> {
  const { image } = tag;
  const judge = (found: FoundTag) =>
    readSwarm(request, (state) => findMovedTags(state, [tag], { [image]: found })).at(0);
  const first = judge({ digest });
  if (first === undefined || first.verdict === 'unchanged') return first;
  const compared = readSwarm(request, (state) => digestsToCompare(state, [tag], image));
  const found = await requireSwarmMember(request).engine.readTag(
    { image, compared },
    registryLoginIn(request),
  );
  if (!found || !('digest' in found)) return first;
  return judge(found.digest === digest ? found : { digest, needsLogin: found.needsLogin });
}

/** The client lists the platforms of the new image, and another list would replace the containers. */
function withImageOf(held: ServiceSpec, sent: ServiceSpec): ServiceSpec {
  const { Platforms: _new, ...rest } = sent.TaskTemplate.Placement ?? {};
  const { Platforms } = held.TaskTemplate.Placement ?? {};
  const Placement = { ...rest, ...(Platforms !== undefined && { Platforms }) };
  return withImage({ ...sent, TaskTemplate: { ...sent.TaskTemplate, Placement } }, specImage(held));
}
