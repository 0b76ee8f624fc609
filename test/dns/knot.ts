/** Knot DNS with our zone, for comparison. */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { vi } from 'vitest';
import { freePorts } from '../../cli/demo/ports.ts';
import { explainDns } from '../../protocol/network/dns/explain.ts';
import type { MeshZone } from '../../protocol/network/dns/zone.ts';
import { findProgram } from '../packages.ts';
import { HERE, question } from '../unit/naming/mesh.ts';
import { askUdp } from './client.ts';

const knotd = await findProgram('knotd');

/** The reason why Knot cannot run on this machine, or undefined. */
export const withoutKnot = 'why' in knotd ? knotd.why : undefined;

export interface Knot {
  port: number;
  stop(): void;
}

const START_MS = 60_000;

/** A record of a type that nobody asks for keeps empty names in the zone. */
const PLACEHOLDER = 'TYPE65281 \\# 0';

function zoneFile(zone: MeshZone): string {
  const lines = [...zone.nodes.keys()].flatMap((name) => {
    const full = name === '' ? zone.domain : `${name}.${zone.domain}`;
    const records = explainDns(zone, `${full}.`, 'ANY', HERE).answers;
    if (records.length === 0) return [`${full}. 1 IN ${PLACEHOLDER}`];
    return records.map(({ type, ttl, data }) => `${full}. ${ttl} IN ${type} ${data}`);
  });
  return `${lines.join('\n')}\n`.replace(/[^\0-~]+/g, escaped);
}

/** Writes bytes outside of ASCII as zone files do: each as a number. */
const escaped = (text: string): string => [...Buffer.from(text)].map((byte) => `\\${byte}`).join('');

export async function startKnot(zone: MeshZone): Promise<Knot> {
  if ('why' in knotd) throw new Error(knotd.why);
  const folder = mkdtempSync(join(tmpdir(), 'shoal-knot-'));
  const [port = 0] = await freePorts(1);
  writeFileSync(join(folder, 'zone'), zoneFile(zone));
  const conf = `
server:
    listen: 127.0.0.1@${port}
    rundir: ${folder}
    udp-workers: 1
database:
    storage: ${folder}
template:
  - id: default
    storage: ${folder}
    semantic-checks: off
zone:
  - domain: ${zone.domain}
    file: ${folder}/zone
`;
  writeFileSync(join(folder, 'knot.conf'), conf);
  const child = spawn(knotd.path, ['--config', join(folder, 'knot.conf')], {
    env: knotd.env,
    stdio: 'ignore',
  });
  const stop = (): void => {
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  };
  const ready = async (): Promise<void> => {
    const { rcode } = await askUdp(port, question(zone.domain, 'SOA'), 200);
    if (rcode !== 'NOERROR') throw new Error(`knot says ${rcode}`);
  };
  await vi.waitFor(ready, { timeout: START_MS }).catch((error: unknown) => {
    stop();
    throw error;
  });
  return { port, stop };
}
