/** `shoal scale SERVICE=N ...`: sets the number of tasks and waits until they run. */

import type { ApiEnvelope, ApiRoutes, ServiceInfo } from '../../protocol/base/contract/api.ts';
import type { DeployedService } from '../../protocol/base/contract/results.ts';
import { autoscaleSuffix } from '../../protocol/base/words/autoscale.ts';
import { EXIT } from '../base/failure.ts';
import { type Context, show } from '../connection/context.ts';
import { tellResults } from '../follow/results.ts';
import { downtimeOption, type ReleaseOptions, settle, withScaleOptions } from '../follow/wait/settle.ts';
import { parseTarget, type Target } from './arguments/scale-target.ts';
import type { CommandModule } from './command.ts';

type Scaled = ApiRoutes['POST /services/:service/scale']['out'];

const text = (services: readonly ServiceInfo[]): string =>
  services
    .map(({ name, desired, nextRun, autoscale }) => {
      if (nextRun === undefined)
        return `${name}: ${desired} replica${desired === 1 ? '' : 's'} wanted${autoscaleSuffix(autoscale)}`;
      return `${name}: ${nextRun === null ? 'its schedule is paused' : 'the new replica count applies from its next run'}`;
    })
    .join('\n');

/** Scales one service after the other. After a failure, names the services that were already scaled. */
const order = async (
  context: Context,
  targets: readonly Target[],
  { allowDowntime }: ReleaseOptions,
): Promise<ApiEnvelope<Scaled[]>> => {
  const data: Scaled[] = [];
  let last: ApiEnvelope<Scaled> | undefined;
  try {
    for (const { service, replicas } of targets) {
      const body = { replicas };
      last = await context.call('POST /services/:service/scale', {
        params: { service },
        body,
        query: { allowDowntime },
      });
      data.push(last.data);
      if (!context.json) tellResults(context, [last.data]);
    }
  } catch (error) {
    if (data.length > 0) context.tell(text(data));
    throw error;
  }
  return { ...last!, data };
};

const scale = async (
  context: Context,
  targets: readonly Target[],
  waitOptions: ReleaseOptions,
): Promise<number> => {
  const envelope = await order(context, targets, waitOptions);
  if (!context.json || waitOptions.detach) show(context, envelope, text);
  if (waitOptions.detach) return EXIT.done;
  const wanted = envelope.data.map(async ({ id, name }): Promise<DeployedService> => {
    const { data } = await context.call('GET /services/:service', { params: { service: id } });
    return { result: { id, service: name, result: 'updated', changed: ['Mode'] }, spec: data.spec };
  });
  return settle(context, await Promise.all(wanted), { ...waitOptions, monitor: 0 }, envelope);
};

export const examples: CommandModule['examples'] = [
  ['shoal scale shop_web=5', 'run five tasks'],
  ['shoal scale shop_web=5 shop_db=1', 'scale two services'],
  ['shoal scale -d shop_web=0', 'stop all tasks, without waiting for them'],
];

export const define: CommandModule['define'] = (command, act) => {
  withScaleOptions(command)
    .addOption(downtimeOption())
    .argument('<targets...>', 'SERVICE=NUMBER')
    .action((targets: string[], waitOptions: ReleaseOptions) =>
      act((context) => scale(context, targets.map(parseTarget), waitOptions)),
    );
};
