/** A repository in a request of a client or of another host. */
import { z } from 'zod';
import { addressFault } from '../../protocol/contract/backups.ts';

export const repositoryBody = z.strictObject({
  to: z.string().superRefine((to, context) => {
    const fault = addressFault(to);
    if (fault !== null) context.addIssue(fault);
  }),
  password: z.string().min(1, 'the password is empty'),
  credentials: z.string().nullable().default(null),
  image: z.string().min(1).optional(),
});
