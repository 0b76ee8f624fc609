/**
 * Writes and reads the file of a backup: `{ format, version, sha256, backup }` as JSON, readable by its owner only. The
 * checksum is that of `JSON.stringify(backup)`, so the layout of the file does not count. Files are checked when read.
 */
import { createHash } from 'node:crypto';
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import { z } from 'zod';
import type { Backup, BackupFile } from '../../protocol/contract/api.ts';
import { FILE_KINDS } from '../../protocol/contract/files.ts';
import type { ServiceSpec } from '../../protocol/contract/spec.ts';
import { placeOf } from '../compose/read/position.ts';
import { CommandError } from '../failure.ts';
import { readTextFile, STDIN, TextFileError } from '../text/text-file.ts';

const FORMAT = 'shoal backup';
/** Raise this when an older shoal would misread the file. Additional keys do not need it. */
const VERSION = 1;

const labels = z.record(z.string(), z.union([z.string(), z.null()]));
const texts = z.record(z.string(), z.string());
const stamp = z.number().int().nonnegative();
const shape = z.object({
  mesh: z.string(),
  host: z.string(),
  at: z.string(),
  shoal: z.string(),
  services: z.array(
    z.object({
      name: z.string(),
      // The agent checks the rest of the specification before it writes anything.
      spec: z.custom<ServiceSpec>((value) => typeof value === 'object' && value !== null && 'Name' in value),
      succeeds: z.array(z.string()).optional(),
      unnamed: z.array(z.string()).optional(),
      stamp,
    }),
  ),
  hosts: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      availability: z.enum(['active', 'drain']).nullable(),
      isPaused: z.literal(true).optional(),
      labels,
      stamp,
    }),
  ),
  volumes: z
    .array(
      z.object({
        name: z.string(),
        host: z.string(),
        hostName: z.string(),
        isShared: z.boolean(),
        isLost: z.literal(true).optional(),
        stamp,
      }),
    )
    .optional(),
  files: z
    .array(
      z.object({
        kind: z.enum(FILE_KINDS),
        name: z.string(),
        stack: z.string().nullable(),
        // The agent checks the content.
        content: z.custom<BackupFile['content']>((value) => typeof value === 'object'),
        labels: texts.optional(),
        labelsStamp: stamp.optional(),
        stamp,
      }),
    )
    .optional(),
  networks: z
    .array(
      z.object({
        name: z.string(),
        labels: texts,
        isInternal: z.boolean(),
        isAttachable: z.boolean(),
        options: texts.optional(),
      }),
    )
    .optional(),
  objects: z
    .array(z.object({ type: z.string(), name: z.string(), content: z.string().nullable(), stamp }))
    .optional(),
  rows: z.array(z.string()),
  keys: z.object({ identity: z.string(), root: z.string().nullable() }).nullable(),
});
/** A backup as read from a file. Its specifications are not checked yet. */
export type StoredBackup = z.infer<typeof shape>;

const sumOf = (backup: unknown): string => createHash('sha256').update(JSON.stringify(backup)).digest('hex');

export const backupText = (backup: Backup): string =>
  `${JSON.stringify({ format: FORMAT, version: VERSION, sha256: sumOf(backup), backup }, undefined, 1)}\n`;

/** Writes the file with mode 0600, completely or not at all. Throws an error of one line that names the file. */
export const writeBackup = (path: string, backup: Backup): void => {
  const aside = `${path}.new`;
  try {
    rmSync(aside, { force: true });
    const file = openSync(aside, 'wx', 0o600);
    try {
      writeSync(file, backupText(backup));
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    renameSync(aside, path);
  } catch (error) {
    rmSync(aside, { force: true });
    throw failed(`cannot write ${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
};

/**
 * Reads a backup; `-` is standard input. Throws an error of one line if the file is missing, damaged or of a newer shoal.
 */
export const readBackup = (path: string): StoredBackup => {
  const file = parse(path, readText(path));
  if (file.version > VERSION) {
    throw failed(
      `${path} has format ${file.version}, but this shoal reads only up to ${VERSION}: restore it with the newer shoal that wrote it`,
    );
  }
  if (sumOf(file.backup) !== file.sha256) throw failed(`${path} is damaged: its checksum is wrong`);
  const found = shape.safeParse(file.backup);
  if (found.success) return found.data;
  const [issue] = found.error.issues;
  throw failed(`${path} is damaged: ${issue?.path.join('.')}: ${issue?.message}`);
};

const envelope = z.object({
  format: z.literal(FORMAT),
  version: z.number().int().positive(),
  sha256: z.string(),
  backup: z.unknown(),
});

const parse = (path: string, text: string): z.infer<typeof envelope> => {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    const isCut = text.trimStart().startsWith('{');
    throw failed(
      isCut ? `${path} is damaged: it is cut short or was edited` : `${path} is not a backup of shoal`,
    );
  }
  const found = envelope.safeParse(value);
  if (!found.success) throw failed(`${path} is not a backup of shoal`);
  return found.data;
};

const readText = (path: string): string => {
  try {
    return readTextFile(path === '-' ? STDIN : path);
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    const { line, column, message } = error;
    throw failed(`cannot read ${placeOf({ file: path, line, column })}: ${message}`);
  }
};

const failed = (message: string): CommandError => new CommandError({ code: 'BAD_REQUEST', message });
