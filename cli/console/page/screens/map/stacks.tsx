/** The stacks and their services, below the hosts. They are also the key to the colours of the tiles. */
import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import { byName, count, hueOf, links, Section, ServiceStatus } from '../../parts/index.ts';

export function Stacks({ services }: { services: ServiceInfo[] }) {
  const stacks = [...Map.groupBy(services.toSorted(byName), ({ stack }) => stack ?? '')];
  return (
    <Section title="Stacks" bare>
      <div class="stacks">
        {stacks.map(([stack, members]) => (
          <div key={stack} class={`stack-card ${hueOf(stack)}`}>
            <header>
              <h3>{stack ? <a href={links.stack(stack)}>{stack}</a> : 'Without a stack'}</h3>
              <span class="muted">{count(members.length, 'service')}</span>
            </header>
            <ul>
              {members.map((service) => (
                <li key={service.id}>
                  <a href={links.service(service.name)}>
                    <span>{service.name}</span>
                    <ServiceStatus service={service} />
                  </a>
                </li>
              ))}
            </ul>
          </div>
        ))}
      </div>
    </Section>
  );
}
