/** Chooses the name under which the hosts know a build, and sends the build to the agent (rules N20, A12). */

import { Readable } from 'node:stream';
import { countSharedLayers, createArchiveIndex } from '../../../protocol/base/formats/image-archive.ts';
import {
  familiarImageName,
  shortImageName,
  withoutDigest,
} from '../../../protocol/base/formats/image-name.ts';
import { parseUploadName, uploadedImageName } from '../../../protocol/base/formats/upload-name.ts';
import { formatByteRate, formatBytes } from '../../../protocol/base/text/bytes.ts';
import { badRequest, CommandError, messageOf } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { createProgress } from '../../base/output/progress.ts';
import { isImageGone } from '../../base/words/images.ts';
import { exactName } from '../../compose/resolve/builds.ts';
import type { Context } from '../../connection/context.ts';
import { createWaitDisplay } from '../../follow/wait/wait-display.ts';
import { streamCopy } from '../copy/there.ts';
import { imageArchive, mustDocker, savesOci } from './docker.ts';

/** A build as a service names it. */
export interface Shipped {
  exact: string;
  id: string;
}

/** An image of this machine. */
interface Local {
  /** its name in the compose file */
  image: string;
  id: string;
  layers: string[];
  /** this command has built it */
  isNew?: boolean;
  builtAs?: string;
}

/** True if the build was made under this name of the compose file. */
export function isBuildOf(image: string, { exact, id }: Shipped): boolean {
  const upload = parseUploadName(exact);
  return (
    familiarImageName(withoutDigest(exact)) ===
    (upload ? uploadedImageName(image, upload) : exactName(image, id))
  );
}

export const isDeployer = (context: Context, stack: string, image: string): Promise<boolean> =>
  context.call('GET /images/:image', { params: { image }, query: { stack } }).then(
    ({ data }) => data.needsUploadName === true,
    // Only a user with limited rights can be refused this question.
    (error) => error instanceof CommandError && error.code === 'NOT_ALLOWED',
  );

/** The containerd image store tells the digest of an image's configuration only in its archive. */
async function configDigest({ io }: Context, { image, id }: Local): Promise<string> {
  const contents = createArchiveIndex();
  try {
    for await (const bytes of imageArchive(io, id, [], 0)) contents.add(bytes);
  } catch (error) {
    throw badRequest(`${image} cannot be read with docker save: ${oneLine(messageOf(error))}`);
  }
  return contents.configDigest() ?? id;
}

async function isLost(context: Context, { exact, id }: Shipped): Promise<boolean> {
  const { data } = await context.call('GET /images', {});
  return isImageGone({ image: exact, builtId: id }, data);
}

async function send(context: Context, local: Local, name: string, shared: number): Promise<void> {
  const { image, id, layers } = local;
  const shown = shortImageName(name);
  const part = shared > 0 ? ` (${layers.length - shared} of ${layers.length} layers)` : '';
  context.tell(`sending ${shown}${part}`);
  const archive = imageArchive(context.io, exactName(image, id), layers, shared);
  const stdin = Readable.from(withUploadProgress(context, shown, archive), { objectMode: false });
  // Print the cause here: the agent only sees that the upload broke off.
  stdin.once('error', (error) => context.tell(`docker save: ${oneLine(error.message)}`));
  try {
    await streamCopy(context, await context.imageData({ image: name }), shown, {
      stdin,
      hasOwnProgress: true,
    });
  } finally {
    // This ends the progress line and `docker save` if the agent has stopped reading.
    stdin.destroy();
  }
}

/** Sends the layers that the agent's engine lacks, and the whole image if the engine does not accept that. */
async function give(context: Context, local: Local, name: string): Promise<void> {
  const { image, id, layers } = local;
  await mustDocker(context.io, { args: ['tag', id, exactName(image, id)] }, image);
  const { data } = await context.call('GET /images/:image', { params: { image: name }, query: {} });
  if (data.isHere) return;
  const mayOmit = !data.needsOci || (await savesOci(context.io));
  const shared = mayOmit ? countSharedLayers(layers, data.chains ?? []) : 0;
  await send(context, local, name, shared).catch((error) => {
    if (shared === 0) throw error;
    return send(context, local, name, 0);
  });
}

/** Tells the agent that it may remove the image once nothing needs it. The image works without that. */
const handOver = (context: Context, image: string, tag: string, from?: string): Promise<unknown> =>
  context.call('POST /images/:image/built', { params: { image }, body: { tag, from } }).catch((error) => {
    if (!(error instanceof CommandError)) throw error;
  });

/**
 * The build that is `running` keeps its name, whoever deploys it, so that no container is replaced. A dry run
 * sends nothing.
 */
export async function ship(
  context: Context,
  local: Local,
  { stack, running, isDry }: { stack: string; running: Shipped | null; isDry: boolean },
): Promise<Shipped> {
  const { image } = local;
  const ofAdmin = { exact: exactName(image, local.id), id: local.id };
  const mustUpload = await isDeployer(context, stack, ofAdmin.exact);
  if (mustUpload && running?.exact === ofAdmin.exact && !(await isLost(context, running))) return running;
  if (mustUpload || (running && parseUploadName(running.exact))) {
    const id = await configDigest(context, local);
    const exact = uploadedImageName(image, { stack, id });
    if (mustUpload || exact === running?.exact) {
      if (!isDry) await give(context, local, exact);
      return { exact, id };
    }
  }
  if (isDry) return ofAdmin;
  // The agent has got this build under its first name, so a tag saves the upload.
  if (local.builtAs) await handOver(context, ofAdmin.exact, image, exactName(local.builtAs, local.id));
  await give(context, local, ofAdmin.exact);
  if (local.isNew) await handOver(context, ofAdmin.exact, image);
  return ofAdmin;
}

const SHOW_MS = 250;

/** Shows how much of an image has gone to the agent, and how fast. */
async function* withUploadProgress(
  context: Context,
  name: string,
  archive: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const progress = createProgress(context.io);
  const display = createWaitDisplay(context, progress);
  let sent = 0;
  let firstAt: number | undefined;
  function show(): void {
    const ms = performance.now() - (firstAt ?? 0);
    const detail =
      sent === 0 ? 'waiting for docker save' : `${formatBytes(sent)}, ${formatByteRate(sent, ms)}`;
    display.show([{ name, host: null, state: 'sending', message: null, detail, kind: 'wait' }]);
  }
  // A timer also shows an upload that has stalled or not yet begun.
  const timer = setInterval(show, SHOW_MS).unref();
  try {
    for await (const piece of archive) {
      firstAt ??= performance.now();
      yield piece;
      sent += piece.length;
    }
  } finally {
    clearInterval(timer);
    progress.clear();
  }
}
