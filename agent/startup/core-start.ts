/** Collects what the core starts with: its configuration, the facts about this host, and the stored rows. */

import { randomInt } from 'node:crypto';
import type { Restored } from '../../protocol/agent.ts';
import { type Config, DEFAULTS, defaultConfig } from '../../protocol/base/config.ts';
import { nonceAt } from '../../protocol/membership/verdict/twin.ts';
import { encodeChain, verifyChain } from '../../protocol/rows/trust/certificate.ts';
import type { HostCrypto } from '../../protocol/rows/trust/sealing.ts';
import type { Identity } from '../base/keys/keys.ts';
import type { Settings } from '../base/settings.ts';
import { readBootId } from '../base/system/boot.ts';
import { BUILD, VERSION } from '../base/system/version.ts';
import { resolverOfContainers } from '../drivers/dns/local.ts';
import type { Dns } from '../drivers/dns/server.ts';
import { keptPublicAddress } from '../features/joining/advertised.ts';
import { ownLabels } from '../features/joining/site.ts';
import type { Held } from '../loop/store.ts';

export function restoredOf(settings: Settings, identity: Identity, crypto: HostCrypto, held: Held): Restored {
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
      publicAddress: keptPublicAddress(settings.dataDir),
      labels: ownLabels(settings),
      boot: readBootId(settings.runDir),
      version: BUILD === undefined ? VERSION : `${VERSION}+${BUILD}`,
      nonce: nonceAt(Date.now(), randomInt(2 ** 32 - 1)),
    },
    ...held,
    seed: randomInt(2 ** 32 - 1),
  };
}

function roleOf(identity: Identity, crypto: Parameters<typeof verifyChain>[2]): 'operator' | 'worker' {
  // If the clock is behind the certificate's start, verify at that start. A host without a clock battery was still
  // admitted (rule R13).
  const begun = Math.max(Date.now(), ...identity.chain.map(({ notBefore }) => notBefore));
  const verdict = verifyChain(identity.chain, identity.mesh, crypto, begun);
  if (!verdict.ok) throw new Error(`the certificate of this host is not valid: ${verdict.why}`);
  return verdict.role;
}

export function configOf(settings: Settings, dns: Dns): Config {
  const resolver = resolverOfContainers(dns);
  const containerDns = resolver !== undefined && settings.engine.startsWith('unix:') ? [resolver] : [];
  const { domain, seeds, rebalances, monitorMs } = settings;
  const watches = monitorMs === null ? {} : { firstTaskMs: monitorMs, laterTaskMs: monitorMs };
  const trialMs = settings.trialMs ?? DEFAULTS.trialMs;
  const autoscaleCalmMs = settings.autoscaleWaitMs ?? DEFAULTS.autoscaleCalmMs;
  return {
    ...defaultConfig({ ...watches, trialMs, autoscaleCalmMs, autoscaleWarmUpMs: autoscaleCalmMs / 2 }),
    domain,
    containerDns,
    hasSeeds: seeds.length > 0,
    rebalances,
  };
}
