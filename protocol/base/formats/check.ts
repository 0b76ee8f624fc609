/** Reads `x-shoal: {check: ...}` and its label: a path, after a port or not (rule C31). */
import type { ServiceSpec } from '../contract/spec.ts';
import { CHECK_LABEL } from './labels.ts';
import { isPortText } from './route.ts';

export const CHECK_FORMS = 'a path such as /healthz, or a port and a path such as 8080/healthz';

export const checkOf = (spec: ServiceSpec): string | undefined =>
  spec.TaskTemplate.ContainerSpec.Labels?.[CHECK_LABEL];

/** Returns null for any other text. */
export function readCheck(text: string): { port: number | null; path: string } | null {
  const [, port, path = '/'] = /^(?::?(\d+))?(\/[!-~]{0,500})?$/.exec(text) ?? [text, ''];
  if (text === '' || (port !== undefined && !isPortText(port))) return null;
  return { port: port === undefined ? null : Number(port), path };
}

/** Ends the fault of a new container's first visit. Its claim keeps only that text, as the output of a check. */
export const IF_INTENDED = '(if that is intended, set `x-shoal: {watch_requests: false}`)';
