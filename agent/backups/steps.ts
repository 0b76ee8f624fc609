/** The steps of a backup, which an operator host asks of the hosts that have the data. */
import type { BackupResult } from '../../protocol/duties/types/backup.ts';
import type { Member } from '../member.ts';
import { readBody } from '../requests/body.ts';
import { finishBackup, openRepository } from './repository.ts';
import { stepBody } from './request.ts';
import { stopRestic } from './restic.ts';
import { type SavedPart, saveVolumes } from './volumes.ts';

export interface StepResults {
  open: object;
  volumes: SavedPart;
  finish: Omit<BackupResult, 'pauseMs'>;
}

interface Running {
  /** the start of its backup */
  at: number;
  replaced: AbortController;
  ended: Promise<unknown>;
}

/** The step that runs on this host, by the name of its backup. */
const running = new WeakMap<Member, Map<string, Running>>();
const REPLACED = 'a later backup of this name has begun';

/** Of two steps with one name the later backup's goes on, since the other one has lost its duty. `body` is untrusted. */
export function takeStep(member: Member, body: unknown, gone: AbortSignal): Promise<object> {
  const request = readBody(stepBody, body);
  const { name, at } = request.run;
  const steps = running.get(member) ?? new Map<string, Running>();
  running.set(member, steps);
  const earlier = steps.get(name);
  if (earlier && earlier.at > at) throw new Error(REPLACED);
  earlier?.replaced.abort(new Error(REPLACED));
  const replaced = new AbortController();
  const signal = AbortSignal.any([gone, replaced.signal, member.compose.closing]);
  const result = (async () => {
    await earlier?.ended;
    await stopRestic(member, name);
    const options = { signal, owner: name };
    if (request.step === 'open') return openRepository(member, request, options);
    return request.step === 'volumes'
      ? saveVolumes(member, request, options)
      : finishBackup(member, request, options);
  })();
  const forget = () => steps.get(name)?.replaced === replaced && steps.delete(name);
  steps.set(name, { at, replaced, ended: result.then(forget, forget) });
  return result;
}
