/** Reads the body of `POST /deploy/replace-compose`, from a client or from another agent. */
import { z } from 'zod';
import type { StackDeploy } from '../../protocol/commands/replace-compose.ts';
import { readBody } from '../api/body.ts';
import { deployBody } from '../api/endpoints/services.ts';
import { contentOf } from '../api/file-input.ts';

const replaceBody = deployBody
  .omit({ exact: true })
  .required({ stack: true })
  .extend({ timeoutMs: z.number().positive().default(60_000), dryRun: z.boolean().default(false) });

export function readRequest(body: unknown): { deploy: StackDeploy; timeoutMs: number; dryRun: boolean } {
  const { timeoutMs, dryRun, files = [], ...wanted } = readBody(replaceBody, body);
  return { deploy: { command: 'deploy', ...wanted, files: files.map(contentOf) }, timeoutMs, dryRun };
}
