/**
 * Asks a person before a self-signed certificate replaces one of another issuer. A script goes on, and gets
 * the agent's warning.
 */
import { X509Certificate } from 'node:crypto';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { badRequest } from '../../base/failure.ts';
import { ask } from '../../connection/confirm.ts';
import type { Context } from '../../connection/context.ts';

export async function confirmSelfSigned(context: Context, name: string, chain: string): Promise<void> {
  const { stdin, stderr } = context.io;
  if (context.json || !stdin?.isTTY || !stderr.isTTY) return;
  const first = tryOr(null, () => new X509Certificate(chain));
  // A chain may begin with its root, which is always self-signed and names no domain.
  if (!first?.subjectAltName || !first.verify(first.publicKey)) return;
  const { data: domains } = await context.call('GET /domains', {});
  const held = domains.find((one) => one.name === name)?.certificate;
  if (!held || first.issuer.includes(held.issuer)) return;
  const question = `This certificate is self-signed, so browsers will reject ${name} unless they have it installed. Replace the one from ${held.issuer}?`;
  if (!(await ask(context, 'replaces a certificate', question))) throw badRequest('nothing was changed');
}
