import type { EngineEvent, ObservedContainer, PortPlan } from '../../../protocol/base/engine.ts';

/** Turns events into lines that are equal for two engines: ids become numbers, reasons their classes. */
export function tracer(): (event: EngineEvent) => string {
  const ids: string[] = [];
  let startId: string | null = null;
  const number = (id: string): string => {
    if (!ids.includes(id)) ids.push(id);
    return `#${ids.indexOf(id) + 1}`;
  };
  const shown = (container: ObservedContainer): string => `${nameOf(container)} ${number(container.id)}`;

  return (event) => {
    switch (event.event) {
      case 'up': {
        const word =
          startId === null ? 'up' : event.info.startId === startId ? 'up, same engine' : 'up, new engine';
        startId = event.info.startId;
        return word;
      }
      case 'down':
        return 'down';
      case 'inventory': {
        const all = event.containers.map((container) => `${shown(container)} ${stateOf(container)}`).sort();
        return `inventory: ${all.join(', ') || 'none'}`;
      }
      case 'pulled':
        return `pulled ${event.image}`;
      case 'pullFailed':
        return `pullFailed ${event.image}: ${classOf(event.reason)}`;
      case 'started': {
        // A container that ends at once may have ended before the engine was asked about it.
        const isLost = event.container.state === 'running' && !event.container.address;
        return `started ${shown(event.container)}${portsOf(event.container.ports)}${isLost ? ' without address' : ''}`;
      }
      case 'looked':
        return `looked, ${event.missing.join(', ') || 'nothing'} missing`;
      case 'startFailed':
        return `startFailed ${event.claim}: ${classOf(event.reason)}`;
      case 'changed':
        return `changed ${shown(event.container)} ${stateOf(event.container)}`;
      case 'oom':
        return `oom ${event.name}`;
      case 'gone':
        return `gone ${event.name === event.claim.split('|')[0] ? '' : `${event.name} of `}${event.claim}`;
    }
  };
}

const nameOf = ({ name, claim }: ObservedContainer): string =>
  name === claim.split('|')[0] ? claim : `${name} of ${claim}`;

function stateOf(container: ObservedContainer): string {
  const { state, health, probe, exitCode, oomKilled, lastLine, address, ports, stopGraceMs } = container;
  const words: string[] = [state];
  if (health !== 'none') words.push(health);
  if (probe !== undefined) words.push(`(${probe})`);
  if (exitCode !== undefined) words.push(String(exitCode));
  if (oomKilled !== undefined) words.push(oomKilled ? 'out of memory' : '');
  if (lastLine !== undefined) words.push(`"${lastLine}"`);
  if (address) words.push('addressed');
  if (stopGraceMs !== undefined) words.push(`grace ${stopGraceMs}`);
  return words.filter(Boolean).join(' ') + portsOf(ports);
}

/** Writes ports. Those that the engine chose all look the same; 0: it has not chosen yet. */
const portsOf = (ports: PortPlan[]): string =>
  ports
    .map(
      ({ protocol, target, published }) => ` ${published >= 32_768 ? '*' : published}>${target}/${protocol}`,
    )
    .join('');

const CLASSES: [string, RegExp][] = [
  ['engine is down', /^the container engine is down: /],
  ['name taken', /^name \S+ is taken by a container that is not shoal's$/],
  ['other claim', /is still running for another task/],
  ['port taken', /^port \S+ is taken by/],
  ['no such image', /no such image/i],
  ['no image reference', /is not a valid image reference$/],
  ['no container name', /is not a valid container name/],
  ['ids cannot be pulled', /ids cannot be pulled/],
  ['registry', /^(the registry |Get ".*(connection refused|no such host|server misbehaving|i\/o timeout))/],
  // The containerd image store has its own words for a registry that it cannot reach.
  ['registry', /^failed to resolve reference .*: failed to do request: .*connection refused$/],
  ['no program', /no such file or directory|executable file not found/],
  ['server error', /^server error/],
  ['no answer', /^the engine did not /],
  ['broken off', /^(socket hang up|read ECONNRESET)/],
  ['stopped first', /^the task was stopped before it had started$/],
];

/** Returns the class of a reason. One without a class is shown as it is, and so differs. */
const classOf = (reason: string): string =>
  CLASSES.find(([, pattern]) => pattern.test(reason))?.[0] ?? reason;
