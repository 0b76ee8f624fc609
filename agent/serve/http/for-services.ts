/**
 * Serves the pages on the overlay network too, while a service has `x-shoal: {metrics: true}`, and only to
 * the tasks of such services.
 */
import type { Server } from 'node:http';
import { addressInBlock } from '../../../protocol/base/addresses/range.ts';
import { METRICS_PORT } from '../../../protocol/base/contract/names.ts';
import type { Log } from '../../base/system/log.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import type { OverlayDriver } from '../../drivers/network/network.ts';
import type { AgentHost } from '../requests/host.ts';
import type { MetricsParts } from './metrics.ts';
import { startMetricsServer } from './server.ts';

const LOOK_EVERY_S = 2;
/** A port that is taken is tried again after this many checks. Each try writes a line into the log. */
const RETRY_EVERY = 15;

/** Returns the function that ends it. */
export function serveMetricsToTasks(
  host: AgentHost<MetricsParts & { network: OverlayDriver | null }>,
  log: Log,
): () => void {
  let open: { address: string; server: Server } | null = null;
  let looks = 0;
  const planNow = () => host.member?.network?.status().plan;
  const isReader = (client: string): boolean => planNow()?.metricsReaders?.includes(client) ?? false;
  const close = (): void => {
    open?.server.close().closeAllConnections();
    open = null;
  };
  const stopLooking = everySeconds(LOOK_EVERY_S, () => {
    const block = planNow()?.metricsReaders && host.member?.loop.read(({ network }) => network.up?.block);
    const address = block === undefined ? undefined : addressInBlock(block, 1);
    if (address === open?.address && (open?.server.listening || ++looks % RETRY_EVERY !== 0)) return;
    close();
    if (address)
      open = { address, server: startMetricsServer({ address, port: METRICS_PORT }, host, log, isReader) };
  });
  return () => {
    stopLooking();
    close();
  };
}
