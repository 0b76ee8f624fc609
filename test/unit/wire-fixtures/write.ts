/**
 * Saves the bytes that this version sends and stores, once per version:
 * `node test/unit/wire-fixtures/write.ts`. It never overwrites a file: agents in use still send these bytes
 * and have them on their disks.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeMessage, encodeRow } from '../../../protocol/gossip/validate.ts';
import * as specimens from './specimens.ts';

const manifest = readFileSync(join(import.meta.dirname, '..', '..', '..', 'package.json'), 'utf8');
const path = join(import.meta.dirname, `${JSON.parse(manifest).version}.json`);

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

if (existsSync(path)) throw new Error(`${path} is frozen: raise the version in package.json first`);
const fixtures = {
  messages: specimens
    .messages()
    .map((message) => ({ type: message.type, bytes: hex(encodeMessage(message)) })),
  rows: specimens.rows().map((row) => ({ key: `${row.kind}/${row.group}`, bytes: hex(encodeRow(row)) })),
  chain: hex(specimens.encodedChain()),
  invite: specimens.invite(),
  heartbeat: hex(specimens.heartbeat()),
  meta: hex(specimens.meta()),
};
writeFileSync(path, `${JSON.stringify(fixtures, undefined, 2)}\n`);
