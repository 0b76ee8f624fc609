/** Runs the commands that shoal prints, as the command line would send them. */
import { parseArgs } from 'node:util';
import type { Order } from './ask.ts';
import { from } from './crm.ts';

export const commandsIn = (text: string): string[] => text.match(/(?<=`)shoal [^`]+(?=`)/g) ?? [];

const VALUE = { type: 'string' } as const;
const FLAG = { type: 'boolean' } as const;
const OPTIONS = {
  at: VALUE,
  from: VALUE,
  host: VALUE,
  to: VALUE,
  overwrite: FLAG,
  keep: FLAG,
  undo: FLAG,
  force: FLAG,
  yes: FLAG,
} as const;

/** Throws for a command or a flag that no advice about lost data or a failed release should have. */
export function orderOf(command: string): Order {
  const args = command.split(' ').slice(1);
  const { positionals, values } = parseArgs({ args, options: OPTIONS, allowPositionals: true });
  const { at = 'latest', host, to, overwrite } = values;
  const [first, second = '', volume = '', target] = positionals;
  if (first === 'recover') return { route: 'POST /stacks/:stack/recover', params: { stack: second } };
  if (first === 'restore') {
    const body = overwrite ? { atMs: Date.parse(at), overwrite } : { resume: true };
    return { route: 'POST /stacks/:stack/restore', params: { stack: second }, body };
  }
  if (first === 'failover')
    return {
      route: 'POST /failovers/:stack',
      params: { stack: second },
      body: { action: (['keep', 'undo'] as const).find((action) => values[action]) ?? 'start', to },
    };
  if (first === 'rollback')
    return second.includes('_')
      ? {
          route: 'POST /services/:service/rollback',
          params: { service: second },
          body: { to: to && Number(to) },
        }
      : { route: 'POST /stacks/:stack/rollback', params: { stack: second }, body: {} };
  if (first === 'update')
    return {
      route: 'POST /services/:service/update',
      params: { service: second },
      body: { force: values.force },
    };
  if (first === 'host' && second === 'activate')
    return {
      route: 'POST /hosts/:host/availability',
      params: { host: volume },
      body: { availability: 'active' },
    };
  if (first === 'network' && second === 'encrypt')
    return { route: 'POST /networks/encryption', body: { isOn: volume === 'on' } };
  const params = { volume };
  if (second === 'use') return { route: 'POST /volumes/:volume/use', params, body: { host: target } };
  if (second === 'accept') return { route: 'POST /volumes/:volume/accept', params };
  if (second === 'revert') return { route: 'POST /volumes/:volume/revert', params };
  if (second !== 'restore') throw new Error(`nobody expects ${command}`);
  const choice = { atMs: at === 'latest' ? undefined : Date.parse(at), from: values.from && from };
  return { route: 'POST /volumes/:volume/restore', params, body: { ...choice, host, overwrite } };
}
