/**
 * The responses of a container at its front pages. They are stored in its claim, so they end with the task
 * (rule E24).
 */

import { integer, list, object, oneOf, optional, text } from '../wire/shape.ts';

export const MAX_FRONT_PAGES = 10;
export const MAX_FRONT_PAGE_URL_LENGTH = 500;
export const NO_HTTP_STATUS = 0;

const answer = object({
  /** the HTTP status of the last request, or `NO_HTTP_STATUS` */
  status: integer(0, 999),
  /** where the redirects have led, without the query */
  to: optional(text(MAX_FRONT_PAGE_URL_LENGTH)),
  flaw: optional(oneOf('loop', 'rejected', 'server-error')),
});

export const frontPageProbesShape = object({
  /** the latest release of the stack at that time */
  release: text(40),
  /** see `probeKey` */
  key: integer(),
  /** `before`: the answer under the last release in which the page worked */
  pages: list(
    object({ url: text(MAX_FRONT_PAGE_URL_LENGTH), answer, before: optional(answer) }),
    MAX_FRONT_PAGES,
  ),
});

export type FrontPageResponse = ReturnType<typeof answer>;
export type FrontPageProbes = ReturnType<typeof frontPageProbesShape>;

/** An empty result, which says that the host has yet to probe. */
export const NO_FRONT_PAGE_PROBES: FrontPageProbes = { release: '', key: 0, pages: [] };

export const isFrontPageServed = ({ status, flaw }: FrontPageResponse): boolean =>
  !flaw && status !== NO_HTTP_STATUS && status < 500;

/** Statuses 401, 403 and 404 count as working, since an API or a private site may refuse its front page. */
export const isFrontPageWorking = (one: FrontPageResponse): boolean =>
  isFrontPageServed(one) && (one.status < 400 || [401, 403, 404].includes(one.status));

const originOf = ({ to }: FrontPageResponse): string | undefined => to?.split('/', 3).join('/');

/** The path of a redirect does not count, since it may be a new one for each visitor. */
export const isSamePageResponse = (a: FrontPageResponse, b: FrontPageResponse): boolean =>
  a.status === b.status && a.flaw === b.flaw && originOf(a) === originOf(b);

export const describePageFlaw = (url: string, { status, flaw }: FrontPageResponse): string =>
  flaw === 'loop' ? `${url} redirects in a loop` : `${url} answers with status ${status}`;
