/**
 * Writes and reads the file of a backup, which only its owner can read. The agent checks what the file
 * contains.
 */

import { hash } from 'node:crypto';
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import type { BackupDocument } from '../../../protocol/base/contract/backup.ts';
import {
  backupDocumentFault,
  MAX_RESTORE_BYTES,
  toBackupDocument,
} from '../../../protocol/base/formats/backup-file.ts';
import { decodeSecretText } from '../../../protocol/base/formats/secret-text.ts';
import { badRequest, messageOf } from '../../base/failure.ts';
import { readFileBytes, STDIN, TextFileError } from '../../base/text/text-file.ts';

const sha256 = (text: string): string => hash('sha256', text);

export const backupText = (backup: StateBackup): string =>
  `${JSON.stringify(toBackupDocument(backup, sha256), undefined, 1)}\n`;

/**
 * Writes the file with mode 0600, completely or not at all. Throws an error of one line that names the file.
 */
export const writeBackup = (path: string, backup: StateBackup): void => {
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
    throw badRequest(`cannot write ${path}: ${messageOf(error)}`);
  }
};

/**
 * Reads a backup; `-` is standard input. Throws an error of one line if the file is missing, damaged or of a
 * newer shoal.
 */
export const readBackup = (path: string): StateBackup => {
  const file = parse(path, readText(path));
  const fault = backupDocumentFault(file, sha256);
  if (fault !== null) throw badRequest(`${path} ${fault}`);
  return (file as BackupDocument).backup;
};

/**
 * Reads a backup for the agent: without the raw rows and the private keys, which no restore needs. The rows
 * are only for diagnosis, because they are signed for their mesh and no other mesh can use them.
 */
export const readForRestore = (path: string): BackupDocument => {
  const document = toBackupDocument({ ...readBackup(path), rows: [], keys: null }, sha256);
  if (Buffer.byteLength(JSON.stringify(document)) < MAX_RESTORE_BYTES) return document;
  throw badRequest(
    `${path} has over ${MAX_RESTORE_BYTES / 2 ** 20} MiB of services and files, which is more than one host can restore: deploy the stacks instead, spread over several hosts`,
  );
};

const parse = (path: string, text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    const isCut = text.startsWith('{');
    throw badRequest(
      isCut ? `${path} is damaged: it is truncated or was edited` : `${path} is not a shoal backup`,
    );
  }
};

const readText = (path: string): string => {
  try {
    const text = decodeSecretText(readFileBytes(path === '-' ? STDIN : path));
    if (text === null) throw badRequest(`${path} is damaged or is not a shoal backup: it is not UTF-8`);
    // This also removes a byte order mark.
    return text.trimStart();
  } catch (error) {
    throw error instanceof TextFileError ? badRequest(`cannot read ${path}: ${error.message}`) : error;
  }
};
