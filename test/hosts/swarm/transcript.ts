// Plays a transcript of shell commands on real hosts, whose docker command talks to the agent.
//
//   h1$ COMMAND     runs on h1; the lines below it are its output, and `[exit 1]` if it fails
//   h1~ COMMAND     the same, repeated until the output is right
//   ! FAULT         something that happens to the hosts
//
// In the output, ID stands for an id, `...` for any text within a line, and one blank for several. Of shoal's
// own sentences a transcript has only the names in them.

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { type Bed, WEB_IMAGE } from '../bed.ts';
import { dockerEnv } from '../docker-cli.ts';
import { HEAL_MS } from '../run.ts';

const FAULTS: Record<string, (bed: Bed) => Promise<unknown>> = {
  'h1 is cut off from h2 and h3': (bed) => bed.partition([[1], [2, 3]]),
  'the partition heals': (bed) => bed.healAll(),
  'h1 and h2 lose their power': (bed) => Promise.all([bed.kill(1), bed.kill(2)]),
};

/** `bin`: the folder of the docker command. */
export async function play(bed: Bed, name: string, bin: string): Promise<void> {
  const text = readFileSync(join(import.meta.dirname, `${name}.txt`), 'utf8').replace(/^(#.*)?\n/gm, '');
  for (const step of text.split(/^(?=h\d[$~] |! )/m)) {
    const [first = '', ...lines] = step.trimEnd().split('\n');
    const [, host, mode, script = ''] = /^h(\d)([$~]) (.*)/.exec(first) ?? [];
    const output = async (): Promise<string[]> =>
      (await run(bed, Number(host), bin, script)).map((line, at) =>
        fits(line, lines[at]) ? lines[at]! : line,
      );
    if (mode === '$') expect(await output(), first).toEqual(lines);
    else if (mode === '~')
      await expect.poll(output, { message: first, timeout: HEAL_MS, interval: 500 }).toEqual(lines);
    else await FAULTS[first.slice(2)]!(bed);
  }
}

function fits(line: string, expected = ''): boolean {
  const parts = expected.split('...').map((part) => part.replace(/[^\w ]/g, '\\$&'));
  return new RegExp(`^${parts.join('.*')}$`).test(line);
}

/** All hosts work in one folder, so that they can hand each other files. */
async function run(bed: Bed, index: number, bin: string, script: string): Promise<string[]> {
  const host = bed.host(index);
  const start = `export PATH="${bin}:$PATH"; exec 2>&1`;
  const env = { ...dockerEnv(host), WEB: WEB_IMAGE, STACK: join(import.meta.dirname, 'stack.yml') };
  const { code, stdout } = await bed.exec(index, ['bash', '-o', 'pipefail', '-c', `${start}; ${script}`], {
    env,
    cwd: dirname(host.dir),
  });
  const lines = stdout
    .replace(/\b[0-9a-z]{25}\b/g, 'ID')
    .split('\n')
    .map((line) => line.replace(/\s+/g, ' ').trim());
  return [...lines.filter((line) => line !== ''), ...(code === 0 ? [] : [`[exit ${code}]`])];
}
