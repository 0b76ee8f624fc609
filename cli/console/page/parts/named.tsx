/** Parts of the screens that list things by name. */
import { links } from '../frame/links.ts';

const MAX_LINKS = 4;

export function ServiceLinks({ names }: { names: readonly string[] }) {
  if (names.length === 0) return <span class="muted">none</span>;
  const rest = names.slice(MAX_LINKS);
  return (
    <>
      {names.slice(0, MAX_LINKS).map((name, at) => (
        <span key={name}>
          {at > 0 && ', '}
          <a href={links.service(name)}>{name}</a>
        </span>
      ))}
      {rest.length > 0 && <span title={rest.join(', ')}> and {rest.length} more</span>}
    </>
  );
}

/** Says that the search has narrowed a list to one name. `all` is the address of the whole list. */
export const OnlyNamed = ({ name, all }: { name: string | null; all: string }) =>
  name === null ? null : (
    <p class="muted">
      Showing only <strong>{name}</strong>. <a href={all}>Show all</a>
    </p>
  );
