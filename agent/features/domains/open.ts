/** Starts what this host needs for domains: its proxy, and the ordering of certificates. */

import { resolve } from 'node:path';
import type { HostId, MeshId } from '../../../protocol/base/identity.ts';
import { hasProxy } from '../../../protocol/membership/verdict/proxies.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { virtualIpTests } from '../../../protocol/views/queries/addresses.ts';
import { ingressTests } from '../../../protocol/views/queries/entry.ts';
import type { Settings } from '../../base/settings.ts';
import type { Log } from '../../base/system/log.ts';
import { type AskContext, askHosts, type HostAnswer } from '../../between/calls/ask-hosts.ts';
import type { EngineLogLine, LogReadOptions } from '../../drivers/engine/contract.ts';
import type { DockerApi } from '../../drivers/engine/docker/connection.ts';
import { registryLoginReader } from '../../drivers/files/from-core.ts';
import { checkServiceAddresses } from '../../drivers/network/try-addresses.ts';
import type { Loop } from '../../loop/loop.ts';
import type { ImageManager } from '../images/open.ts';
import { startCertificateOrderer } from './acme/orderer.ts';
import { obtainCertificateInThread } from './acme/thread.ts';
import { remoteProxyStatus } from './calls.ts';
import { checkIngress } from './checkup.ts';
import { REQUEST_LOG_FILE } from './proxy/admin.ts';
import { caddyLog } from './proxy/container.ts';
import { type HostProxy, openHostProxy, type ProxyStatus } from './proxy/proxy.ts';
import { openRequestCounter, type RequestCounter } from './requests.ts';

const ASK_MS = 1_500;

export interface DomainsRuntime extends HostProxy {
  requests: RequestCounter;
  /** null: this host has no proxy */
  proxyLog(options: LogReadOptions): Promise<AsyncIterable<EngineLogLine> | null>;
  /** asks all live hosts that are to run a proxy */
  proxies(): Promise<HostAnswer<ProxyStatus>[]>;
  /** tests published ports and domains from this host, and returns one line for each fault */
  check(): Promise<string[]>;
}

/** `docker`: null if this host has no Docker engine of its own. */
export function openDomainsRuntime(
  member: AskContext & { loop: Loop; identity: { mesh: MeshId }; images: ImageManager },
  docker: DockerApi | null,
  { dataDir, socket, challengeDelayMs }: Pick<Settings, 'dataDir' | 'socket' | 'challengeDelayMs'>,
  log: Log,
): DomainsRuntime {
  const { loop, identity, images } = member;
  // Several agents may share one engine.
  const name = `shoal-proxy-${identity.host.slice(0, 8)}`;
  const place = docker && {
    docker,
    name,
    logins: registryLoginReader(loop),
    watchArrival: images.watch,
    folder: resolve(dataDir, 'proxy'),
    api: resolve(socket),
  };
  const proxy = openHostProxy(loop, place, identity.mesh, log);
  const isServing = (): boolean => proxy.status().image !== undefined;
  const requests = openRequestCounter(resolve(dataDir, 'proxy', REQUEST_LOG_FILE), loop.post, isServing);
  const hosts = (): HostId[] =>
    loop.read((state) => liveHosts(state).filter((host) => hasProxy(state, host)));
  const proxies = () =>
    askHosts(member, hosts(), ASK_MS, { here: async () => proxy.status(), there: remoteProxyStatus });
  const closing = new AbortController();
  startCertificateOrderer({
    loop,
    log,
    challengeDelayMs,
    signal: closing.signal,
    proxies,
    obtain: obtainCertificateInThread,
  });
  return {
    ...proxy,
    proxies,
    requests,
    proxyLog: async (options) => place && caddyLog(place, options),
    async check() {
      const ofAddresses = docker ? checkServiceAddresses(docker, loop.read(virtualIpTests)) : [];
      return (await Promise.all([checkIngress(loop.read(ingressTests)), ofAddresses])).flat();
    },
    close() {
      closing.abort();
      requests.close();
      proxy.close();
    },
  };
}
