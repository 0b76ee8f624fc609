/** Gives a check without a port that of the service's domain (rule C31). */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { checkOf, readCheck } from '../../base/formats/check.ts';
import { CHECK_LABEL } from '../../base/formats/labels.ts';
import { defaultPort, routedPorts } from './routes.ts';

/** A container keeps the port of its check. Otherwise a release with another port would make all old tasks unhealthy. A clone keeps it too, since it has no domain. */
export function checkLabel(spec: ServiceSpec): Record<string, string> {
  const check = readCheck(checkOf(spec) ?? '');
  return check
    ? { [CHECK_LABEL]: `${check.port ?? routedPorts(spec)[0] ?? defaultPort(spec)}${check.path}` }
    : {};
}
