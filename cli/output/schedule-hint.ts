/** Explains an empty list of tasks, which would otherwise look like a fault of a scheduled job. */
import type { Context } from '../context.ts';

export async function tellIfScheduled(context: Context, service: string): Promise<void> {
  if (context.json) return;
  const job = await context.call('GET /jobs/:service', { params: { service } }).catch(() => null);
  if (job) context.tell(`note: ${service} runs on a schedule: \`shoal job ls ${service}\` shows its runs`);
}
