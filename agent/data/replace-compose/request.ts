/** Reads the body of `POST /deploy/replace-compose`, from a client or from another agent. */

import { z } from 'zod';
import { MAX_HISTORY_CHARACTERS } from '../../../protocol/base/contract/results.ts';
import type { WaitLimits } from '../../../protocol/base/wait/waiting.ts';
import type { StackDeployCommand } from '../../../protocol/control/commands/deploy/replace-compose.ts';
import { validateBody } from '../../features/inputs/body.ts';
import { deployBodyShape } from '../../features/inputs/deploy-body.ts';
import { decodeFileInput } from '../../features/inputs/file-input.ts';

const historyText = z.string().max(MAX_HISTORY_CHARACTERS).optional();

const replaceBody = deployBodyShape
  .omit({
    exact: true,
    alsoInFile: true,
    sharedVolumes: true,
    named: true,
    renew: true,
    renewAnonymous: true,
    rerun: true,
  })
  .required({ stack: true })
  .extend({
    timeoutMs: z.number().positive().optional(),
    monitorMs: z.number().min(0).optional(),
    dryRun: z.boolean().default(false),
    confirm: z.string().optional(),
    author: historyText,
    commit: historyText,
    message: historyText,
  });

export function readComposeReplaceRequest(body: unknown): {
  deploy: StackDeployCommand;
  limits: WaitLimits;
  dryRun: boolean;
} {
  const { timeoutMs, monitorMs, dryRun, files = [], ...wanted } = validateBody(replaceBody, body);
  return {
    deploy: { command: 'deploy', ...wanted, files: files.map(decodeFileInput) },
    limits: { timeoutMs, monitorMs },
    dryRun,
  };
}
