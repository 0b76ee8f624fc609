/** Collects what the core starts with: its configuration, the facts about this host, and the stored rows. */

import { randomInt } from 'node:crypto';
import type { AgentStartValues } from '../../protocol/agent.ts';
import { type CoreConfig, DEFAULT_TUNABLES, defaultCoreConfig } from '../../protocol/base/config.ts';
import { createStartNonce } from '../../protocol/membership/verdict/duplicate-key.ts';
import { encodeChain, verifyChain } from '../../protocol/rows/trust/certificate.ts';
import type { HostCrypto } from '../../protocol/rows/trust/sealing.ts';
import type { Identity } from '../base/keys/keys.ts';
import type { Settings } from '../base/settings.ts';
import { readBootId } from '../base/system/boot.ts';
import { BUILD_COMMIT, VERSION } from '../base/system/version.ts';
import { containerDnsAddress } from '../drivers/dns/local.ts';
import type { Dns } from '../drivers/dns/server.ts';
import { storedPublicAddress } from '../features/joining/advertised.ts';
import { ownHostLabels } from '../features/joining/site.ts';
import type { StoredRows } from '../loop/store.ts';

export function coreStartState(
  settings: Settings,
  identity: Identity,
  crypto: HostCrypto,
  held: StoredRows,
): AgentStartValues {
  return {
    identity: {
      self: identity.host,
      mesh: identity.mesh,
      role: roleOf(identity, crypto),
      chain: encodeChain(identity.chain),
    },
    facts: {
      name: settings.name,
      address: settings.advertise,
      port: settings.listen.port,
      publicAddress: storedPublicAddress(settings.dataDir),
      labels: ownHostLabels(settings),
      boot: readBootId(settings.runDir),
      version: BUILD_COMMIT === undefined ? VERSION : `${VERSION}+${BUILD_COMMIT}`,
      nonce: createStartNonce(Date.now(), randomInt(2 ** 32 - 1)),
    },
    ...held,
    seed: randomInt(2 ** 32 - 1),
  };
}

function roleOf(identity: Identity, crypto: Parameters<typeof verifyChain>[2]): 'operator' | 'worker' {
  // If the clock is behind the certificate's start, verify at that start. A host without a clock battery was
  // still admitted (rule R13).
  const begun = Math.max(Date.now(), ...identity.chain.map(({ notBefore }) => notBefore));
  const verdict = verifyChain(identity.chain, identity.mesh, crypto, begun);
  if (!verdict.ok) throw new Error(`the certificate of this host is not valid: ${verdict.why}`);
  return verdict.role;
}

export function coreConfigOf(settings: Settings, dns: Dns): CoreConfig {
  const resolver = containerDnsAddress(dns);
  const containerDns = resolver !== undefined && settings.engine.startsWith('unix:') ? [resolver] : [];
  const { domain, seeds, rebalances, monitorMs } = settings;
  const watches = monitorMs === null ? {} : { firstTaskMs: monitorMs, laterTaskMs: monitorMs };
  const trialMs = settings.trialMs ?? DEFAULT_TUNABLES.trialMs;
  const autoscaleCalmMs = settings.autoscaleWaitMs ?? DEFAULT_TUNABLES.autoscaleCalmMs;
  return {
    ...defaultCoreConfig({ ...watches, trialMs, autoscaleCalmMs, autoscaleWarmUpMs: autoscaleCalmMs / 2 }),
    domain,
    containerDns,
    hasSeeds: seeds.length > 0,
    rebalances,
  };
}
