/** The file that holds the inputs of a fault. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

export interface Saved {
  surface: string;
  inputs: Uint8Array[];
}

export function save(path: string, { surface, inputs }: Saved): void {
  mkdirSync(dirname(path), { recursive: true });
  const texts = inputs.map((input) => Buffer.from(input).toString('base64'));
  writeFileSync(path, `${JSON.stringify({ surface, inputs: texts }, null, 2)}\n`);
}

export function readSaved(path: string): Saved {
  const { surface, inputs } = JSON.parse(readFileSync(path, 'utf8'));
  return { surface, inputs: inputs.map((text: string) => new Uint8Array(Buffer.from(text, 'base64'))) };
}
