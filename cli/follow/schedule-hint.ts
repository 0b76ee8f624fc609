/**
 * Explains an empty list of tasks, which would otherwise look like a fault of a scheduled job or a stopped
 * service.
 */

import type { StackDetail } from '../../protocol/base/contract/stacks.ts';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import { stoppedMessage } from '../../protocol/base/words/stopped.ts';
import type { Context } from '../connection/context.ts';

export async function tellIfScheduled(context: Context, service: string): Promise<void> {
  if (context.json) return;
  const meant = await context.call('GET /inspect/:name', { params: { name: service } }).catch(() => null);
  const { type, object = {} } = meant?.data ?? {};
  const services = type === 'stack' ? (object as StackDetail).services : [object];
  if (services.every((one) => 'stopped' in one)) return context.tell(`note: ${stoppedMessage(service)}`);
  const job = await context.call('GET /jobs/:service', { params: { service } }).catch(() => null);
  if (job)
    context.tell(
      `note: ${service} runs on a schedule: \`${shoalCommand('job', 'ls', service)}\` shows its runs`,
    );
}
