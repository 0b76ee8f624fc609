/** Makes the loop's drivers of a real host: each turns one effect into IO. */
import { performance } from 'node:perf_hooks';
import type { Message } from '../../protocol/base/message.ts';
import { encodeMessage } from '../../protocol/gossip/validate.ts';
import { raiseStoredStartCount } from '../base/system/boot.ts';
import type { Log } from '../base/system/log.ts';
import type { Dns } from '../drivers/dns/server.ts';
import type { Engine } from '../drivers/engine/engine.ts';
import type { HeartbeatThread } from '../drivers/heartbeat/index.ts';
import type { MeshTransport } from '../drivers/mesh/mesh.ts';
import type { DiscoverySocket } from '../drivers/mesh/multicast.ts';
import { probeTcp } from '../drivers/mesh/probe.ts';
import type { SeedDialler } from '../drivers/mesh/seeds.ts';
import type { OverlayDriver } from '../drivers/network/network.ts';
import type { EventRing } from '../loop/events.ts';
import type { Drivers } from '../loop/loop.ts';
import type { RowStore } from '../loop/store.ts';
import { setTimeoutAtLeast } from '../loop/timer.ts';

export function createDrivers(parts: {
  store: RowStore;
  mesh: MeshTransport;
  multicast: DiscoverySocket;
  seeds: SeedDialler;
  engine: Engine;
  dns: Dns;
  beats: HeartbeatThread;
  events: EventRing;
  network: OverlayDriver | null;
  log: Log;
  duty: Drivers['duty'];
  quit: Drivers['quit'];
  turned(): void;
  dataDir: string;
}): Drivers {
  const { store, mesh, multicast, seeds, engine, dns, beats, events, network, log, quit, turned, dataDir } =
    parts;
  let startsTold: number | undefined;
  /** Caches encoded messages, since one message often goes to several hosts. */
  const encoded = new WeakMap<Message, Uint8Array>();
  return {
    now: () => performance.now(),
    wall: () => Date.now(),
    after: setTimeoutAtLeast,
    soon: (run) =>
      void setImmediate(() => {
        beats.alive();
        run();
      }),
    persist: (batch, done) => {
      store.persist(batch).then(
        () => done(null),
        (error) => done(error instanceof Error ? error.message : String(error)),
      );
    },
    reload: (done) => {
      store.held().then(done, (error) => {
        log(
          'error',
          "the agent's database cannot be read: the agent is stopping, and will repair it at its next start",
          {
            reason: String(error),
          },
        );
        process.exitCode = 1;
        process.kill(process.pid, 'SIGTERM');
      });
    },
    send: (to, message) => {
      const bytes = encoded.getOrInsertComputed(message, () => encodeMessage(message));
      mesh.send(to, bytes);
    },
    broadcast: (message) => mesh.broadcast(encodeMessage(message)),
    links: (ring, known) => {
      mesh.know(known);
      mesh.setLinks(ring);
    },
    drop: (host) => mesh.drop(host),
    seek: (announcement, linked) => {
      multicast.say(announcement);
      seeds.dial(linked);
    },
    dial: ({ address, port }) => {
      mesh
        .dial(address, port)
        .catch((error) => log('info', `another host could not be reached: ${String(error)}`));
    },
    heartbeat: (feed) => {
      const { starts } = feed;
      if (starts !== undefined && starts !== startsTold && raiseStoredStartCount(dataDir, starts))
        startsTold = starts;
      beats.feed(feed);
    },
    engine: (op) => engine.perform(op),
    probe: (address, port, timeoutMs, done) => void probeTcp(address, port, timeoutMs).then(done),
    zone: (delta) => dns.update(delta),
    network: (plan) => network?.program(plan),
    duty: parts.duty,
    quit,
    event: (event) => events.add(event),
    log: (level, text, data) => log(level, text, data),
    turned,
  };
}
