import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Engine, ExecOptions, ExecSession } from '../../agent/drivers/engine/engine.ts';
import { type Bed, KINDS, plan } from './beds.ts';
import { isInventory, type Recorder, record, started } from './record.ts';

for (const { kind, without } of KINDS) {
  if (without) test.skip(`${kind} engine: ${without}`, () => undefined);
}

interface Said {
  code: number;
  stdout: string;
  stderr: string;
}

async function heard(session: ExecSession): Promise<Said> {
  const said = { stdout: '', stderr: '' };
  for await (const { stream, bytes } of session.output) said[stream] += Buffer.from(bytes).toString('utf8');
  return { code: await session.exitCode(), ...said };
}

describe.each(KINDS.filter(({ without }) => !without))(
  'a command in a container of the $kind engine',
  ({ kind, raise }) => {
    let bed: Bed;
    let engine: Engine;
    let seen: Recorder;

    beforeAll(async () => {
      bed = await raise();
      engine = bed.open();
      seen = record(engine);
      await seen.until('inventory', isInventory);
      engine.perform({ op: 'start', container: plan('box.1', 'sleep 1000', { env: ['COLOUR=red'] }) });
      await seen.until('start', started('box.1'));
    });

    afterAll(async () => {
      engine?.perform({ op: 'stop', name: 'box.1', claim: 'box.1|1', graceMs: 0 });
      await seen?.until('end', (event) => event.event === 'gone').catch(() => undefined);
      await engine?.close();
      await bed?.close();
    });

    const run = (script: string, over: Partial<ExecOptions> = {}): Promise<ExecSession> =>
      engine.exec('box.1', { command: ['sh', '-c', script], env: [], tty: false, input: false, ...over });

    test('returns its code and both outputs, and has its environment', async () => {
      const session = await run('echo $COLOUR $SIZE; pwd >&2; exit 9', {
        env: ['SIZE=a=b c'],
        workingDir: '/tmp',
      });
      expect(await heard(session)).toEqual({ code: 9, stdout: 'red a=b c\n', stderr: '/tmp\n' });
    });

    test('reads its input to the end', async () => {
      const session = await run('wc -c', { input: true });
      for (let piece = 0; piece < 40; piece += 1) await session.write(Buffer.alloc(50_000));
      session.endInput();
      expect(await heard(session)).toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/^\s*2000000\s*$/),
      });
    });

    test('waits for a slow reader, and loses nothing', async () => {
      const session = await run('head -c 4000000 /dev/zero');
      let bytes = 0;
      for await (const piece of session.output) {
        bytes += piece.bytes.length;
        await new Promise((resolve) => setImmediate(resolve));
      }
      expect({ bytes, code: await session.exitCode() }).toEqual({ bytes: 4_000_000, code: 0 });
    });

    test('keeps output that is read only after the command has ended', async () => {
      const session = await run('echo late >&2');
      await session.exitCode();
      await new Promise(setImmediate);
      expect((await heard(session)).stderr).toBe('late\n');
    });

    test('copies files in and out as tar archives', async () => {
      const name = `shoal-copy-${process.pid}`;
      const folder = mkdtempSync(join(tmpdir(), 'shoal-copy-'));
      writeFileSync(join(folder, name), 'x'.repeat(2_000_000), { mode: 0o640 });
      const tar = execFileSync('tar', ['-C', folder, '-cf', '-', name], { maxBuffer: 4_000_000 });
      rmSync(folder, { recursive: true });
      const copy = (action: 'look' | 'read' | 'write', path: string): Promise<ExecSession> =>
        engine.copy('box.1', { action, path });

      const writing = await copy('write', '/tmp');
      await writing.write(tar);
      writing.endInput();
      expect(await heard(writing)).toEqual({ code: 0, stdout: '', stderr: '' });
      const found = await heard(await copy('look', `/tmp/${name}`));
      expect(JSON.parse(found.stdout)).toEqual({ name, isFolder: false, isSpecial: false, linkTarget: null });
      const read = await heard(await copy('read', `/tmp/${name}`));
      expect(read).toMatchObject({ code: 0, stdout: expect.stringContaining('x'.repeat(2_000_000)) });
      expect((await heard(await run(`stat -c %a /tmp/${name}; rm /tmp/${name}`))).stdout).toBe('640\n');

      expect((await heard(await copy('look', `/tmp/${name}`))).stdout).toBe('null');
      await heard(await run(`mkfifo /tmp/${name}`));
      const pipe = await heard(await copy('look', `/tmp/${name}`));
      expect(JSON.parse(pipe.stdout)).toMatchObject({ isSpecial: true });
      await heard(await run(`rm /tmp/${name}`));
      const lost = await copy('write', `/tmp/${name}`);
      await lost.write(tar);
      lost.endInput();
      expect(await heard(lost)).toMatchObject({ stdout: '', stderr: expect.stringContaining(name) });
      expect(await lost.exitCode()).not.toBe(0);
    });

    test('that does not exist gives the exit code of a shell', async () => {
      const session = await engine.exec('box.1', { command: ['lsx'], env: [], tty: false, input: false });
      expect(await heard(session)).toMatchObject({ code: 127, stdout: '' });
    });

    test('is refused in one line if the container does not run', async () => {
      const options: ExecOptions = { command: ['true'], env: [], tty: false, input: false };
      await expect(engine.exec('nothing.1', options)).rejects.toThrow(
        /^there is no container nothing\.1 of this mesh/,
      );
    });

    if (kind === 'docker')
      test('has a terminal of the requested size', async () => {
        const size = { columns: 101, rows: 33 };
        const session = await run(
          'while s=$(stty size); echo $s; test "$s" != "11 77"; do sleep 0.2; done; read x',
          {
            tty: true,
            input: true,
            size,
          },
        );
        let text = '';
        let isResized = false;
        for await (const { stream, bytes } of session.output) {
          expect(stream).toBe('stdout');
          text += Buffer.from(bytes).toString('utf8');
          if (!isResized && text.includes('33 101\r\n')) {
            isResized = true;
            session.resize({ columns: 77, rows: 11 });
          }
          if (text.includes('11 77\r\n')) await session.write(Buffer.from('\r'));
        }
        expect(isResized).toBe(true);
        expect(text).toContain('11 77\r\n');
        expect(await session.exitCode()).toBe(0);
      });

    if (kind === 'process')
      test('has no terminal, and says so', async () => {
        await expect(run('true', { tty: true })).rejects.toThrow(/no terminals: omit -t/);
      });
  },
);
