/** An operator who only pastes the commands that `shoal status` prints. */
import { expect } from 'vitest';
import type { Style } from '../../../cli/base/output/output.ts';
import { drawStatus } from '../../../cli/commands/status.ts';
import type { Fix, Problem, ProblemKind } from '../../../protocol/base/contract/problems.ts';
import type { PlacementInfo } from '../../../protocol/base/contract/why.ts';
import { groupProblems, problemsToFix } from '../../../protocol/base/formats/problem-groups.ts';
import { overallStatus } from '../../../protocol/views/overview/status.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { carryOut } from './ask.ts';
import { type Bed, type Machine, play } from './mesh.ts';
import { orderOf } from './paste.ts';

const MAX_COMMANDS = 3;
const PLAIN = { bad: String, bold: String, dim: String, good: String } as unknown as Style;
export const kindsRun = new Set<ProblemKind>();

/** Sits at one host, and knows only what `shoal status` prints there. */
export function operatorAt(bed: Bed, machine: Machine, story: string[]) {
  const status = () => overallStatus(stateOf(machine.host));
  const screen = (): string => drawStatus(status(), false, PLAIN);
  const told = (): string => [...story, screen()].join('\n');
  const pasted: string[] = [];

  function firstCommand() {
    const [, command, effect = ''] =
      /^ +(?:fix|or|and): +(shoal .*)\n +(.*)$/m.exec(screen().split('\n\nrisk')[0]!) ?? [];
    return command === undefined ? undefined : { command, effect };
  }

  /**
   * `isButton`: sends the request that the console would, if the fix has one. Returns what the fix has
   * announced.
   */
  async function paste(isButton = false): Promise<string> {
    const { command = '', effect = '' } = firstCommand() ?? {};
    expect(command, told()).not.toBe('');
    expect(pasted, told()).not.toContain(command);
    // Without a terminal, a failover refuses to ask its question.
    if (command.startsWith('shoal failover')) expect(command).toMatch(/ --(yes|keep)$/);
    const isIt = (fix: Fix): boolean => fix.command === command;
    const shown = groupProblems(status().troubles).flatMap(problemsToFix);
    const problem = shown.find(({ fixes }: Problem) => fixes?.some(isIt))!;
    const order = (isButton && problem.fixes?.find(isIt)?.request) || orderOf(command);
    story.push(screen(), `$ ${command}`);
    pasted.push(command);
    kindsRun.add(problem.kind);
    const refusal = await carryOut(bed, machine, order).then(() => null, String);
    expect(refusal, told()).toBeNull();
    await play(bed, 20_000);
    return effect;
  }

  /** Returns what the fixes have announced. */
  async function pasteUntil(isServing: () => boolean, isButton = false): Promise<string> {
    const effects = [];
    while (!isServing() && effects.length < MAX_COMMANDS) effects.push(await paste(isButton));
    expect(isServing(), told()).toBe(true);
    return effects.join('\n');
  }

  async function expectWhyAgrees(target: string): Promise<void> {
    const [why] = await carryOut<PlacementInfo[]>(bed, machine, {
      route: 'GET /why/:target',
      params: { target },
    });
    expect(why?.fixes?.find(({ command }) => command)?.command, told()).toBe(firstCommand()?.command);
    expect(why?.message ?? '').not.toContain('`shoal ');
  }

  return { status, screen, told, firstCommand, paste, pasteUntil, expectWhyAgrees };
}
