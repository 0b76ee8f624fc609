/** Warns after a deploy if a front page answers with status 500, which no check may have noticed (rule E24). */

import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import { orNone } from '../../follow/wait/look.ts';

/** This fails no deploy, since many scripts run their migrations only after it. */
export async function tellServerErrors(context: Context, stack: string): Promise<void> {
  const name = `stack:${stack}`;
  const errors = await orNone(context.call('GET /visits/:name/errors', { params: { name } }));
  for (const error of errors) context.tell(`warning: ${oneLine(error)}: see \`shoal logs ${name}\``);
}
