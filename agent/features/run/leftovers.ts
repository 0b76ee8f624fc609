/**
 * Removes ended or never started one-off commands whose agent and client were both lost. The next run of the
 * same service calls this.
 */
import type { ServiceDetail } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { ONE_OFF_LABEL } from '../../../protocol/base/formats/labels.ts';
import { ApiError } from '../../base/api-error.ts';
import type { LocalApi } from '../../between/operations/own-routes.ts';
import { oneOffPrefix } from './spec.ts';

/** leaves time to read the output of the command */
const KEPT_MS = 3_600_000;

const isOld = (time: string | null): boolean => time !== null && Date.now() - Date.parse(time) > KEPT_MS;

const isLeftOver = ({ spec, tasks, createdAt }: ServiceDetail, service: ServiceSpec): boolean =>
  spec.Labels?.[ONE_OFF_LABEL] === service.Name &&
  tasks.length > 0 &&
  tasks.every(({ state, exitCode, since }) =>
    typeof exitCode === 'number' ? isOld(since) : state === 'pending' && isOld(createdAt),
  );

export const removeLeftoverOneOffs = async (routes: LocalApi, service: ServiceSpec): Promise<void> => {
  try {
    const { data } = await routes.call('GET /services');
    for (const { id } of data.filter(({ name }) => name.startsWith(oneOffPrefix(service)))) {
      const found = await routes.call('GET /services/:service', { params: { service: id } });
      if (isLeftOver(found.data, service))
        await routes.call('DELETE /services/:service', { params: { service: id } });
    }
  } catch (error) {
    // Ignore failures: another run may have removed the service, and the next one tries again.
    if (!(error instanceof ApiError)) throw error;
  }
};
