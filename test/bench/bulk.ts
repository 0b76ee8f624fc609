/** Measures backups, restores and `cp` between two hosts, beside `tar | nc` for the same file. */
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Bed, BUSYBOX_IMAGE, ok } from '../hosts/bed.ts';
import { formMesh } from '../hosts/mesh.ts';
import { deploy, untilAllAlive } from '../hosts/scenario.ts';
import { childrenCpuSeconds, cpuSeconds } from './cost.ts';
import { type Figures, secondsSince } from './figures.ts';

const BYTES = 500e6;
const SIDES = [
  [1, 'client'],
  [2, 'holder'],
] as const;

/** Processor seconds of an agent, and of its children that have ended: carriers, `tar` and `sync`. */
const processorOf = (pid: number) => ({ agent: cpuSeconds(pid), children: childrenCpuSeconds(pid) });

const megabytesOf = (pid: number, key: 'VmRSS' | 'VmHWM'): number =>
  Number(new RegExp(`${key}:\\s*(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_000;

/** Returns a function that adds the costs of an agent since this call. */
function watchAgent(pid: number, figures: Figures, name: string): () => void {
  // This resets the peak of the resident memory.
  writeFileSync(`/proc/${pid}/clear_refs`, '5');
  const [before, memory] = [processorOf(pid), megabytesOf(pid, 'VmRSS')];
  return () => {
    const after = processorOf(pid);
    for (const who of ['agent', 'children'] as const)
      figures.add(`${name}_${who}_cpu`, 's/GB', (after[who] - before[who]) / (BYTES / 1e9));
    figures.add(`${name}_agent_growth`, 'MB', megabytesOf(pid, 'VmHWM') - memory);
  };
}

export async function bulk(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const sh = async (index: number, script: string): Promise<string> =>
    ok(await bed.exec(index, ['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 300_000 }), script);
  async function time(script: string): Promise<number> {
    const start = performance.now();
    await sh(1, script);
    return secondsSince(start);
  }
  for (const [index] of SIDES) await bed.startAgent(index);
  await formMesh(bed);
  await untilAllAlive(bed);
  const placed = { placement: { constraints: ['node.hostname == h2'] } };
  const app = {
    image: BUSYBOX_IMAGE,
    command: ['sleep', '9999'],
    volumes: ['data:/data:ro', 'in:/in'],
    deploy: placed,
  };
  await deploy(bed, 1, 'b', JSON.stringify({ services: { app }, volumes: { data: null, in: null } }));
  const data = (await sh(2, "docker volume inspect -f '{{.Mountpoint}}' b_data")).trim();
  const [here, there] = bed.hosts().map(({ dir }) => `${dir}/bulk`);
  await sh(2, `mkdir ${there}; head -c ${BYTES} /dev/urandom > ${data}/blob`);
  await sh(1, `mkdir ${here}; shoal volume backup b_data > ${here}/data.tar`);

  const peer = `${bed.host(2).address} 9000`;
  // Each case: the command, and the same work by `nc` on the far host and on this one.
  const cases = {
    backup: [
      'shoal volume backup b_data > /dev/null',
      `tar -C ${data} -cf - . | nc -Nl 9000`,
      `nc -d ${peer} > /dev/null`,
    ],
    restore: [
      `shoal volume restore new --host h2 --detach < ${here}/data.tar`,
      `nc -dl 9000 | { tar -C ${there} -xf -; sync -f ${there}; cat > /dev/null; }`,
      `nc -N ${peer} < ${here}/data.tar`,
    ],
    cp: [
      `shoal cp ${here}/data.tar b_app:/in`,
      `nc -dl 9000 | tar -C ${there} -xf -`,
      `tar -C ${here} -cf - data.tar | nc -N ${peer}`,
    ],
  } as const;
  for (let run = 0; run < runs; run++)
    for (const [name, [command, far, near]] of Object.entries(cases)) {
      await sh(2, `rm -f ${there}/* ${data}/../../b_in/_data/* ${data}/../../new/_data/*; sync`);
      const listening = sh(2, far);
      await sh(2, 'until ss -Hltn sport = 9000 | grep -q .; do sleep 0.05; done');
      const start = performance.now();
      await Promise.all([sh(1, near), listening]);
      const plain = secondsSince(start);
      await sh(2, `rm -f ${there}/*; sync`);
      const costs = SIDES.map(([index, side]) => watchAgent(bed.agentPid(index), figures, `${name}_${side}`));
      const own = await time(command);
      // The carriers end just after the command.
      await sleep(500);
      for (const add of costs) add();
      figures.add(name, 's/GB', own / (BYTES / 1e9));
      figures.add(`${name}_vs_tar_nc`, 'ratio', own / plain);
    }
}
