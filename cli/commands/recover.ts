/** `shoal recover STACK`: gives the volumes of a lost host their newest data, and waits for the stack. */
import type { RecoveryPlan } from '../../protocol/base/contract/recovery.ts';
import {
  acceptRecovery,
  RECOVERY_COLUMNS,
  recoveredImageText,
  recoveryRow,
  waitingVolumeLines,
} from '../../protocol/base/words/recovery.ts';
import { EXIT } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import { ask } from '../connection/confirm.ts';
import { type Context, sayJson } from '../connection/context.ts';
import { showOperation } from '../follow/operation.ts';
import { fixLines } from '../follow/problem-text.ts';
import { parseTimeout } from '../follow/wait/settle.ts';
import { waitForSwitchedStack } from '../follow/wait/switched-stack.ts';
import type { CommandModule } from './command.ts';

/** The agent reads the repositories for its plan. */
const PLAN_MS = 120_000;

interface Options {
  dryRun?: boolean;
  yes?: boolean;
  timeout?: number;
  detach?: boolean;
}

function tellNotes(context: Context, notes: readonly string[]): void {
  if (!context.json) for (const note of notes) context.tell(`note: ${oneLine(note)}`);
}

function showPlan(context: Context, { volumes, waiting, images, notes }: RecoveryPlan): void {
  if (context.json) return;
  const head = RECOVERY_COLUMNS.map((column) => column.toUpperCase());
  const rows = [
    ...volumes.map(recoveryRow),
    ...waiting.map(({ name, mountedAt = name }) => [mountedAt, 'nothing: it keeps waiting', '-', '-']),
  ];
  context.say(rows.length > 0 ? table(head, rows, context.style) : 'no volume is lost');
  tellNotes(context, [...images.map(recoveredImageText), ...notes]);
}

function tellWaiting(context: Context, plan: RecoveryPlan): void {
  const { waiting } = plan;
  for (const line of waitingVolumeLines(plan)) context.tell(`shoal: ${oneLine(line)}`);
  for (const line of fixLines(waiting.map(({ fixes }) => fixes))) context.tell(`  ${line}`);
}

async function recover(context: Context, stack: string, options: Options): Promise<number> {
  const { dryRun = false, yes, detach, timeout } = options;
  const params = { stack };
  let answer = await context.call('GET /stacks/:stack/recover', { params, deadlineMs: PLAN_MS });
  const plan = answer.data;
  showPlan(context, plan);
  if (plan.volumes.length + plan.images.length > 0 && !dryRun) {
    const mustAsk = !yes && plan.volumes.length > 0;
    if (mustAsk) tellNotes(context, waitingVolumeLines(plan));
    if (
      mustAsk &&
      !(await ask(context, `recovers ${stack} and gives up its latest writes`, `Recover ${stack}?`))
    ) {
      context.tell('nothing was changed');
      return EXIT.failed;
    }
    const lines = context.operation('POST /stacks/:stack/recover', { params, body: acceptRecovery(plan) });
    answer = await showOperation(context, lines, { cancels: () => true });
    tellNotes(
      context,
      answer.data.notes.filter((note) => !plan.notes.includes(note)),
    );
  }
  tellWaiting(context, answer.data);
  const isShort = answer.data.waiting.length > 0;
  if (isShort || dryRun || detach) {
    if (context.json) sayJson(context, { ...answer, dryRun });
    return isShort ? EXIT.failed : EXIT.done;
  }
  const taken = answer.data.volumes.filter(({ source }) => source === 'standby');
  const { waitsFor, notes } = await waitForSwitchedStack(context, stack, taken, timeout);
  const data = { ...answer.data, notes: [...answer.data.notes, ...notes] };
  tellNotes(context, notes);
  if (context.json) sayJson(context, { ...answer, data, converged: waitsFor === null });
  else if (waitsFor === null) context.say(context.style.good(`${stack} is running`));
  if (waitsFor === null) return EXIT.done;
  context.tell(`shoal: ${stack} is not serving yet: ${oneLine(waitsFor)}; \`shoal status\` has the fix`);
  return EXIT.failed;
}

export const examples: CommandModule['examples'] = [
  ['shoal recover shop', 'bring a stack back, because the host with its data is lost'],
  ['shoal recover shop --dry-run', 'show which data each volume would get, and what it would lose'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<stack>', 'name of a stack, or of a service that has none')
    .option('--dry-run', 'show the plan, but change nothing')
    .option('-y, --yes', 'do not ask')
    .option('--timeout <duration>', 'longest time to wait for the tasks (default: 3m)', parseTimeout)
    .option('-d, --detach', 'do not wait for the tasks')
    .action((stack: string, options: Options) =>
      act((context) => recover(context, stack.replace(/^stack:/, ''), options)),
    );
};
