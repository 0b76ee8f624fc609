/**
 * The responses of a container at its front pages. They are stored in its claim, so they end with the task
 * (rule E24).
 */

import { integer, list, object, oneOf, optional, text } from '../wire/shape.ts';

export const MAX_PROBED_PAGES = 10;
export const MAX_URL_LENGTH = 500;
export const NO_HTTP_STATUS = 0;

const answer = object({
  /** the HTTP status of the last request, or `NO_HTTP_STATUS` */
  status: integer(0, 999),
  /** where the redirects have led, without the query */
  to: optional(text(MAX_URL_LENGTH)),
  flaw: optional(oneOf('loop', 'rejected', 'server-error')),
});

export const pageProbesShape = object({
  /** the latest release of the stack at that time */
  release: text(40),
  /** see `probeKey` */
  key: integer(),
  /** `before`: the answer under the last release in which the page worked */
  pages: list(object({ url: text(MAX_URL_LENGTH), answer, before: optional(answer) }), MAX_PROBED_PAGES),
});

export type PageResponse = ReturnType<typeof answer>;
export type PageProbes = ReturnType<typeof pageProbesShape>;

/**
 * An empty result. It distinguishes a host that has yet to probe from a host of release 0.5, which never
 * probes.
 */
export const NO_PAGE_PROBES: PageProbes = { release: '', key: 0, pages: [] };

export const isPageServed = ({ status, flaw }: PageResponse): boolean =>
  !flaw && status !== NO_HTTP_STATUS && status < 500;

/** Statuses 401, 403 and 404 count as working, since an API or a private site may refuse its front page. */
export const isPageWorking = (one: PageResponse): boolean =>
  isPageServed(one) && (one.status < 400 || [401, 403, 404].includes(one.status));

const originOf = ({ to }: PageResponse): string | undefined => to?.split('/', 3).join('/');

/** The path of a redirect does not count, since it may be a new one for each visitor. */
export const isSameResponse = (a: PageResponse, b: PageResponse): boolean =>
  a.status === b.status && a.flaw === b.flaw && originOf(a) === originOf(b);

export const describePageFlaw = (url: string, { status, flaw }: PageResponse): string =>
  flaw === 'loop' ? `${url} redirects in a loop` : `${url} answers with status ${status}`;
