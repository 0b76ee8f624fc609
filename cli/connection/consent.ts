/** Turns the agent's refusal of a harmful change into a question, so that no command decides when to ask. */

import type { Finding } from '../../protocol/base/contract/findings.ts';
import { CONFIRM_ALL, joinFindings, unconfirmedOf } from '../../protocol/base/failures/consent.ts';
import { badRequest, CommandError, isOfKind } from '../base/failure.ts';
import { ask } from './confirm.ts';
import type { Context } from './context.ts';

export const YES_HELP =
  'confirm all that would hide or delete data, end a protection, or take a service down';

/** What the user of one command has agreed to. */
export interface Consent {
  /** true if a question may keep the command waiting */
  mayAsk: boolean;
  /** Asks about those findings that still need consent. Throws CommandError if it is not given. */
  obtain(findings: readonly Finding[]): Promise<void>;
  /** Sends a request with the confirmation, and again if the user agrees to what the agent has found. */
  send<T>(request: (confirm: string | undefined) => Promise<T>): Promise<T>;
  /** True if the user has read this finding in a question. */
  wasAsked(finding: { text: string }): boolean;
}

const isAttended = ({ io, json }: Context): boolean =>
  Boolean(!json && !io.env['CI'] && io.stdin?.isTTY && io.stderr.isTTY);

export function createConsent(context: Context, yes = false): Consent {
  const accepted: Finding[] = [];
  const confirm = (): string | undefined =>
    yes ? CONFIRM_ALL : accepted.map(({ id }) => id).join(',') || undefined;

  async function obtain(all: readonly Finding[]): Promise<void> {
    const findings = unconfirmedOf(all, confirm());
    if (findings.length === 0) return;
    if (!isAttended(context)) {
      const message = `${joinFindings(findings)}. Nothing was changed: add --yes to confirm`;
      throw new CommandError({ code: 'BAD_SPEC', message, kind: 'unconfirmed', findings });
    }
    const question = `${findings.map(({ text }) => text).join('.\n')}. Continue?`;
    if (!(await ask(context, 'needs your consent', question))) throw badRequest('nothing was changed');
    accepted.push(...findings);
  }

  async function send<T>(request: (confirm: string | undefined) => Promise<T>): Promise<T> {
    try {
      return await request(confirm());
    } catch (error) {
      const findings = isOfKind(error, 'unconfirmed') ? unconfirmedOf(error.findings ?? [], confirm()) : [];
      if (findings.length === 0) throw error;
      await obtain(findings);
      return send(request);
    }
  }

  return {
    mayAsk: !yes && isAttended(context),
    obtain,
    send,
    wasAsked: ({ text }) => accepted.some((one) => one.text === text),
  };
}
