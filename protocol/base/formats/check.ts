/** Reads `x-shoal: {check: ...}` and its label: an optional port, then a path (rule C31). */
import type { ServiceSpec } from '../contract/spec.ts';
import { HTTP_CHECK_LABEL } from './labels.ts';
import { isPortText } from './route.ts';

export const HTTP_CHECK_SYNTAX = 'a path such as /healthz, or a port and a path such as 8080/healthz';

export const httpCheckOf = (spec: ServiceSpec): string | undefined =>
  spec.TaskTemplate.ContainerSpec.Labels?.[HTTP_CHECK_LABEL];

/** Returns null if the text is not of that form. */
export function readHttpCheck(text: string): { port: number | null; path: string } | null {
  const [, port, path = '/'] = /^(?::?(\d+))?(\/[!-~]{0,500})?$/.exec(text) ?? [text, ''];
  if (text === '' || (port !== undefined && !isPortText(port))) return null;
  return { port: port === undefined ? null : Number(port), path };
}

/**
 * Ends the message about a failed first request to a new container. The claim stores only that message, as
 * the output of a health check.
 */
export const WATCH_REQUESTS_HINT = '(if that is intended, set `x-shoal: {watch_requests: false}`)';
