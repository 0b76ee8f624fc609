/** The tiles of one box. They are one stop of the Tab key, and the arrow keys move among them. */
import { useMemo } from 'preact/hooks';
import { Icon, links, TASK_TONES, type Tone } from '../../parts/index.ts';
import type { Tile } from './layout.ts';

interface TilesProps {
  tiles: Tile[];
  /** The host is silent, so nobody knows whether its tasks still run. */
  isSilent: boolean;
  isDense: boolean;
}

function onKeyDown(event: KeyboardEvent & { currentTarget: HTMLElement }): void {
  const all = [...event.currentTarget.querySelectorAll('a')];
  const at = all.indexOf(event.target as HTMLAnchorElement);
  const row = getComputedStyle(event.currentTarget).gridTemplateColumns.split(' ').length;
  const to = {
    ArrowRight: at + 1,
    ArrowLeft: at - 1,
    ArrowDown: at + row,
    ArrowUp: at - row,
    Home: 0,
    End: all.length - 1,
  }[event.key];
  if (to === undefined || event.altKey) return;
  event.preventDefault();
  all[to]?.focus();
}

export function Tiles({ tiles, ...rest }: TilesProps) {
  const seen = new Map<string, number>();
  return (
    <ul class="tiles" onKeyDown={onKeyDown}>
      {tiles.map((tile, index) => {
        // The key is the name, so that a tile stays the same element while its task starts.
        const twin = (seen.get(tile.task.name) ?? 0) + 1;
        seen.set(tile.task.name, twin);
        return <TaskTile key={`${tile.task.name} ${twin}`} {...tile} {...rest} isFirst={index === 0} />;
      })}
    </ul>
  );
}

function lookOf({ task, wentTo }: Tile, isSilent: boolean): [Tone, string] {
  if (wentTo !== undefined) return ['idle', wentTo === null ? 'lost' : `now on ${wentTo}`];
  if (isSilent && task.state === 'running') return ['warn', 'unconfirmed'];
  return [TASK_TONES[task.state], task.state];
}

function TaskTile(props: Tile & Omit<TilesProps, 'tiles'> & { isFirst: boolean }) {
  const { task, stack, hue, from, wentTo, isSilent, isDense, isFirst } = props;
  return useMemo(() => {
    const [tone, word] = lookOf(props, isSilent);
    const label = `${task.name}: ${word}${from ? `, from ${from}` : ''}`;
    const short = stack && task.name.startsWith(`${stack}_`) ? task.name.slice(stack.length + 1) : task.name;
    const marks = `${wentTo === undefined ? '' : 'is-gone'} ${from ? 'has-come' : ''}`;
    const note = [stack, tone === 'ok' ? from && `from ${from}` : word].filter(Boolean).join(' · ');
    return (
      <li data-task={task.name}>
        <a
          class={`tile tone-${tone} ${hue} ${marks}`}
          href={links.service(task.service)}
          tabIndex={isFirst ? 0 : -1}
          title={task.message && wentTo === undefined ? `${label}\n${task.message}` : label}
          aria-label={isDense ? label : undefined}
        >
          {!isDense && <strong>{short}</strong>}
          {!isDense && <small>{note || word}</small>}
          {!isDense && note && tone === 'ok' && <span class="unseen">{word}</span>}
          {wentTo === undefined && (!isDense || tone !== 'ok') && (
            <Icon name={tone === 'ok' ? 'check' : tone} />
          )}
        </a>
      </li>
    );
  }, [task, stack, hue, from, wentTo, isSilent, isDense, isFirst]);
}
