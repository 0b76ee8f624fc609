/** `shoal services`: lists services. */
import type { ServiceInfo } from '../../protocol/contract/api.ts';
import { imageText } from '../../protocol/contract/image-name.ts';
import { type Context, show } from '../context.ts';
import { type Cell, table } from '../output/table.ts';
import type { CommandModule } from './command.ts';

const HEAD = ['name', 'stack', 'mode', 'running', 'image', 'ports', 'remark'];

const remark = ({ conflict, update, progress, message }: ServiceInfo): string => {
  // Leave out the word "paused" if `progress` says why the update has stopped.
  const standing = update === 'paused' && progress ? null : update;
  const parts = [standing, progress, conflict === null ? null : `the name belongs to ${conflict}`, message];
  return parts.filter((part) => part).join('; ');
};

const row = (service: ServiceInfo, context: Context): Cell[] => [
  service.name,
  service.stack ?? '',
  service.mode,
  {
    text: `${service.running}/${service.desired}`,
    paint: service.running < service.desired ? context.style.bad : context.style.good,
  },
  imageText(service.image),
  service.ports.join(', '),
  remark(service),
];

export const examples: CommandModule['examples'] = [
  ['shoal services', 'list all services'],
  ['shoal services --stack shop', 'list the services of one stack'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.option('--stack <stack>', 'only services of this stack').action(({ stack }: { stack?: string }) =>
    act(async (context) => {
      const envelope = await context.call('GET /services', { query: { stack } });
      show(context, envelope, (services) =>
        table(
          HEAD,
          services.map((service) => row(service, context)),
          context.style,
        ),
      );
    }),
  );
};
