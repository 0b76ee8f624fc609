/** Opens this host's engine with all that wraps it, and passes its events to the loop. */

import { everySeconds } from '../base/system/periodic.ts';
import { withArrivals } from '../data/volumes/arrivals.ts';
import { noteArrival } from '../data/volumes/decide.ts';
import { subnetFollower } from '../drivers/dns/local.ts';
import type { Dns } from '../drivers/dns/server.ts';
import { type Connection, connectDocker } from '../drivers/engine/docker/connection.ts';
import { type Engine, localDocker, openEngine } from '../drivers/engine/engine.ts';
import { queuedUntilStart } from '../drivers/engine/queued.ts';
import { loginsFrom, placesOf } from '../drivers/files/from-core.ts';
import { withFiles } from '../drivers/files/with-files.ts';
import type { Network } from '../drivers/network/network.ts';
import { withChecks } from '../features/checks/with-checks.ts';
import { withDrain } from '../features/domains/drain.ts';
import { type Images, openImages } from '../features/images/open.ts';
import { withTransfers } from '../features/images/transfers.ts';
import { withMesh } from '../features/images/with-mesh.ts';
import { withWithdrawal } from '../features/withdrawal.ts';
import type { Loop } from '../loop/loop.ts';
import { retirable } from '../loop/retire.ts';
import type { Member, Parts } from './parts.ts';

const SUBNETS_EVERY_S = 10;
/** Null if the engine is no Docker on this machine. */
export function connectOwnDocker({ settings, closers }: Parts): Connection | null {
  const target = localDocker(settings.engine);
  const docker = target && connectDocker(target);
  closers.push(async () => docker?.close());
  return docker;
}

export function openEngineAndImages(
  parts: Parts,
  docker: Connection | null,
): Pick<Member, 'engine' | 'images'> {
  const { settings, identity, inbox, log, closers } = parts;
  const images = withTransfers(openImages(settings, inbox, log));
  closers.push(async () => images.close());
  const draining = withDrain(withChecks(openOwnEngine(parts, images), inbox), docker, inbox);
  const withImages = withMesh(
    withWithdrawal(draining, () => parts.member),
    images,
    async (image, count) => {
      if (!inbox.fetchImage) throw new Error('the agent is still starting');
      await inbox.fetchImage(image, count);
    },
  );
  const inner = retirable(withFiles(withImages, placesOf(settings, identity.host, inbox)));
  const engine = withArrivals(inner, `${settings.dataDir}/arrivals.json`, (volume) =>
    noteArrival(inbox, volume),
  );
  closers.push(() => engine.close());
  return { engine: queuedUntilStart(engine), images };
}

function openOwnEngine({ settings, identity, inbox, log }: Parts, images: Images): Engine {
  const owner = { mesh: () => identity.mesh, host: identity.host };
  const options = {
    processDir: `${settings.dataDir}/containers`,
    pausedFile: `${settings.dataDir}/paused.json`,
    foldersFile: `${settings.dataDir}/folders.json`,
    agentSocket: settings.socket,
    logins: loginsFrom(inbox),
    watchArrival: images.watch,
    log: (line: string) => log('info', line),
  };
  return openEngine(settings.engine, owner, options);
}

/** Passes the engine's events to the loop, until the returned function is called. */
export function runEngine(engine: Engine, loop: Loop, dns: Dns, network: Network | null): () => void {
  const followSubnets = subnetFollower(dns);
  engine.start((event) => {
    // The first container creates its bridge and may ask for names at once.
    if (event.event === 'started') followSubnets(event.container.address);
    // A starting engine rewrites the firewall.
    if (event.event === 'up') network?.look();
    loop.post({ kind: 'engine', event });
  });
  return everySeconds(SUBNETS_EVERY_S, () => followSubnets());
}
