/** Opens this host's engine with all that wraps it, and passes its events to the loop. */

import { everySeconds } from '../base/system/periodic.ts';
import { withVolumeArrivals } from '../data/volumes/arrivals.ts';
import { recordVolumeArrival } from '../data/volumes/decide.ts';
import { createSubnetUpdater } from '../drivers/dns/local.ts';
import type { Dns } from '../drivers/dns/server.ts';
import { connectDocker, type DockerApi } from '../drivers/engine/docker/connection.ts';
import { type Engine, localDockerTarget, openEngine } from '../drivers/engine/engine.ts';
import { queuedUntilStart } from '../drivers/engine/queued.ts';
import { configFileStorage, registryLoginReader } from '../drivers/files/from-core.ts';
import { withConfigsAndSecrets } from '../drivers/files/with-files.ts';
import type { OverlayDriver } from '../drivers/network/network.ts';
import { withHealthChecks } from '../features/checks/with-checks.ts';
import { withConnectionDrain } from '../features/domains/drain.ts';
import { withMaskedLastLines } from '../features/gather/with-masking.ts';
import { type ImageManager, openImageManager } from '../features/images/open.ts';
import { withTransferProgress } from '../features/images/transfers.ts';
import { withMeshImages } from '../features/images/with-mesh.ts';
import { withTrafficWithdrawal } from '../features/withdrawal.ts';
import type { Loop } from '../loop/loop.ts';
import { withStopOnlyMode } from '../loop/retire.ts';
import type { RunningMember, StartupContext } from './parts.ts';

const SUBNETS_EVERY_S = 10;
/** Null if the engine is no Docker on this machine. */
export function connectOwnDocker({ settings, closers }: StartupContext): DockerApi | null {
  const target = localDockerTarget(settings.engine);
  const docker = target && connectDocker(target);
  closers.push(async () => docker?.close());
  return docker;
}

export function openEngineAndImages(
  parts: StartupContext,
  docker: DockerApi | null,
): Pick<RunningMember, 'engine' | 'images'> {
  const { settings, identity, inbox, log, closers } = parts;
  const images = withTransferProgress(openImageManager(settings, inbox, log));
  closers.push(async () => images.close());
  const masked = withMaskedLastLines(openOwnEngine(parts, images), inbox);
  const draining = withConnectionDrain(withHealthChecks(masked, inbox), docker, inbox);
  const withImages = withMeshImages(
    withTrafficWithdrawal(draining, () => parts.member),
    images,
    async (image, count) => {
      if (!inbox.fetchImage) throw new Error('the agent is still starting');
      await inbox.fetchImage(image, count);
    },
  );
  const inner = withStopOnlyMode(
    withConfigsAndSecrets(withImages, configFileStorage(settings, identity.host, inbox)),
  );
  const engine = withVolumeArrivals(inner, `${settings.dataDir}/arrivals.json`, (volume) =>
    recordVolumeArrival(inbox, volume),
  );
  closers.push(() => engine.close());
  return { engine: queuedUntilStart(engine), images };
}

function openOwnEngine({ settings, identity, inbox, log }: StartupContext, images: ImageManager): Engine {
  const owner = { mesh: () => identity.mesh, host: identity.host };
  const options = {
    processDir: `${settings.dataDir}/containers`,
    pausedFile: `${settings.dataDir}/paused.json`,
    foldersFile: `${settings.dataDir}/folders.json`,
    agentSocket: settings.socket,
    logins: registryLoginReader(inbox),
    watchArrival: images.watch,
    log: (line: string) => log('info', line),
  };
  return openEngine(settings.engine, owner, options);
}

/** Passes the engine's events to the loop, until the returned function is called. */
export function forwardEngineEvents(
  engine: Engine,
  loop: Loop,
  dns: Dns,
  network: OverlayDriver | null,
): () => void {
  const followSubnets = createSubnetUpdater(dns);
  engine.start((event) => {
    // The first container creates its bridge and may ask for names at once.
    if (event.event === 'started') followSubnets(event.container.address);
    // A starting engine rewrites the firewall.
    if (event.event === 'up') network?.look();
    loop.post({ kind: 'engine', event });
  });
  return everySeconds(SUBNETS_EVERY_S, () => followSubnets());
}
