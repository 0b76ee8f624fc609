/** Shows the table of services. */

import type { ServiceInfo } from '../../../protocol/base/contract/api.ts';
import { shortImageName } from '../../../protocol/base/formats/image-name.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { autoscaleSuffix, describeLastScaling } from '../../../protocol/base/words/autoscale.ts';
import { isFailedJobResult } from '../../../protocol/base/words/job-words.ts';
import { type Cell, table } from '../../base/output/table.ts';
import { type Context, show } from '../../connection/context.ts';

const HEAD = ['name', 'stack', 'mode', 'running', 'image', 'ports', 'remark'];

const nextText = ({ nextRun }: ServiceInfo): string | null | undefined =>
  nextRun === null
    ? 'no run is scheduled'
    : nextRun && `next run in ${durationText(Date.parse(nextRun) - Date.now())}`;

const remark = (service: ServiceInfo): string => {
  const { conflict, update, progress, message, stopped } = service;
  if (stopped) return stopped;
  const parts = [
    update === 'updating' && update,
    progress ?? (update === 'paused' && 'the update has stopped'),
    conflict === null ? null : `an older service (${conflict}) has the same name`,
    message,
  ];
  return [...parts, nextText(service), describeLastScaling(service.autoscale)]
    .filter((part) => part)
    .join('; ');
};

/** A scheduled job between its runs is neither good nor bad, unless its last run has failed. */
const runningCell = (
  { running, desired, schedule, lastResult, stopped, autoscale }: ServiceInfo,
  { style }: Context,
): Cell => {
  const text = `${running}/${desired}${autoscaleSuffix(autoscale)}`;
  if (stopped) return text;
  if (running < desired || isFailedJobResult(lastResult)) return { text, paint: style.bad };
  return schedule !== undefined && desired === 0 ? text : { text, paint: style.good };
};

const row = (service: ServiceInfo, context: Context): Cell[] => [
  service.name,
  service.stack ?? '',
  service.schedule === undefined ? service.mode : 'scheduled-job',
  runningCell(service, context),
  shortImageName(service.image),
  service.ports.join(', '),
  remark(service),
];

export async function listServices(context: Context, stack: string | undefined): Promise<void> {
  const envelope = await context.call('GET /services', { query: { stack } });
  show(context, envelope, (services) =>
    table(
      HEAD,
      services.map((service) => row(service, context)),
      context.style,
    ),
  );
}
