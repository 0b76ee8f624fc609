/** Reads and stores the objects of domains: settings, the ACME account, orders and certificates. */

import type { IngressSettings } from '../../base/contract/domains.ts';
import type { AcmeFileKind } from '../../base/contract/files.ts';
import {
  ACME_DIRECTORIES,
  DEFAULT_PROXY_IMAGE,
  STORED_DEFAULT_PROXY_IMAGES,
} from '../../base/formats/domains.ts';
import type { Command } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { FILES_API_TYPES } from '../../model/objects/index.ts';
import { loadObject } from '../../model/objects/store.ts';
import type { ObjectValueOf } from '../../model/objects/type.ts';

type Document<K extends AcmeFileKind> = ObjectValueOf<(typeof FILES_API_TYPES)[K]>;
export type AcmeOrder = Document<'order'>;
export type TlsCertificate = Document<'certificate'>;

/** Name of the documents that exist only once in a mesh. */
export const ACME_SINGLETON_NAME = 'domains';

/**
 * Returns the newest version that this host can read, so that a certificate keeps serving while the rows of
 * its successor arrive.
 */
export const readAcmeDocument = <K extends AcmeFileKind>(
  state: State,
  kind: K,
  name = ACME_SINGLETON_NAME,
): Document<K> | null => loadObject<unknown>(state, FILES_API_TYPES[kind], name) as Document<K> | null;

/** Makes the command that stores a document. */
export const saveAcmeDocumentCommand = <K extends AcmeFileKind>(
  kind: K,
  name: string,
  document: Document<K>,
): Command => ({
  command: 'putObject',
  type: kind,
  name,
  value: document,
});

export function domainSettings(state: State): IngressSettings {
  const set = readAcmeDocument(state, 'settings');
  return {
    authority: set?.authority ?? ACME_DIRECTORIES.letsencrypt,
    root: set?.root ?? null,
    email: set?.email ?? null,
    image: namedProxyImage(state) ?? DEFAULT_PROXY_IMAGE,
    trustedProxies: set?.trustedProxies ?? [],
    keptHeaders: set?.keptHeaders ?? [],
  };
}

/** Returns the image that an operator has named. Without one, the proxies follow the default (rule E9). */
export function namedProxyImage(state: State): string | undefined {
  const { image, isImageNamed } = readAcmeDocument(state, 'settings') ?? {};
  return isImageNamed || !STORED_DEFAULT_PROXY_IMAGES.includes(image ?? '') ? image : undefined;
}

const imageSetting = (image: string) =>
  image === 'default' ? { image: undefined, isImageNamed: undefined } : { image, isImageNamed: true };

/** Makes the command that changes some settings, and leaves the others as they are stored. */
export const domainSettingsCommand = (state: State, changes: Partial<Document<'settings'>>): Command =>
  saveAcmeDocumentCommand('settings', ACME_SINGLETON_NAME, {
    authority: undefined,
    root: null,
    email: null,
    image: undefined,
    isImageNamed: undefined,
    trustedProxies: undefined,
    keptHeaders: undefined,
    ...readAcmeDocument(state, 'settings'),
    ...changes,
    ...(changes.image !== undefined && imageSetting(changes.image)),
  });

/**
 * Returns the certificate for a domain. An operator's own certificate comes first, and so does an unexpired
 * wildcard certificate that covers the domain, unless the CA has issued the domain's own one later.
 */
export function certificateOf(state: State, name: string): TlsCertificate | null {
  const exact = readAcmeDocument(state, 'certificate', name);
  if (exact?.authority === null) return exact;
  const wildcard = readAcmeDocument(state, 'certificate', name.replace(/^[^.]+/, '*'));
  if (exact && wildcard?.authority && exact.at > wildcard.at) return exact;
  return wildcard && wildcard.notAfter > state.wall ? wildcard : exact;
}
