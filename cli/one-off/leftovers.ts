/**
 * Removes ended one-off commands that a killed `shoal run` has left. The next `shoal run` of the same service calls this.
 */
import type { ServiceDetail } from '../../protocol/contract/api.ts';
import { ONE_OFF_LABEL } from '../../protocol/contract/labels.ts';
import type { ServiceSpec } from '../../protocol/contract/spec.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';
import { oneOffPrefix } from './spec.ts';

/** leaves time to read the output of the command */
const KEPT_MS = 3_600_000;

const isLeftOver = ({ spec, tasks }: ServiceDetail, service: ServiceSpec): boolean =>
  spec.Labels?.[ONE_OFF_LABEL] === service.Name &&
  tasks.length > 0 &&
  tasks.every(
    ({ exitCode, since }) =>
      typeof exitCode === 'number' && since !== null && Date.now() - Date.parse(since) > KEPT_MS,
  );

export const removeLeftovers = async (context: Context, service: ServiceSpec): Promise<void> => {
  try {
    const { data } = await context.call('GET /services', {});
    for (const { id } of data.filter(({ name }) => name.startsWith(oneOffPrefix(service)))) {
      const found = await context.call('GET /services/:service', { params: { service: id } });
      if (isLeftOver(found.data, service))
        await context.call('DELETE /services/:service', { params: { service: id } });
    }
  } catch (error) {
    // Ignore failures: another `shoal run` may have removed the service, and the next one tries again.
    if (!(error instanceof CommandError)) throw error;
  }
};
