/** Tells which hosts serve domains. */

import type { HostId } from '../identity.ts';
import { INGRESS_LABEL } from '../shared/labels.ts';
import type { State } from '../state.ts';
import { confirmedLabels } from './confirmed.ts';
import { hostBody, labelsOf } from './view.ts';

/** A host lists this in `meets` if its version supports domains. */
export const DOMAINS = 'domains';

export const knowsDomains = (state: State, host: HostId): boolean =>
  hostBody(state, host)?.meets?.includes(DOMAINS) ?? false;

/** A host lists this in `meets` if its version supports trusted proxies, challenges by HTTPS and renewals on request. */
export const TRUSTED_PROXIES = 'trusted-proxies';

export const knowsTrustedProxies = (state: State, host: HostId): boolean =>
  hostBody(state, host)?.meets?.includes(TRUSTED_PROXIES) ?? false;

/**
 * A drained host keeps its proxy, since DNS still leads visitors to it. A worker gets no proxy, and so no certificate's key,
 * by dropping a label that an operator has confirmed (rule S3).
 */
export const hasProxy = (state: State, host: HostId): boolean =>
  knowsDomains(state, host) &&
  [labelsOf, confirmedLabels].every((read) => read(state, host)[INGRESS_LABEL]?.toLowerCase() !== 'false');
