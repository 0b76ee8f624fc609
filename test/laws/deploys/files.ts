/** Turns releases into a Compose file, and tells how their images behave. */

import type { ImageModel } from '../../../sim/engine/model.ts';
import { entriesOf, frontOf, type Name, type Release, type Releases, type Stack } from './oracle.ts';

/** An image is named like `shop:web-3-80-crash`. */
export function imageOf(
  name: Name,
  { version, port = 0, flaw = '' }: Omit<Release, 'flaw'> & { flaw?: string | undefined },
): string {
  const repository = name === 'db' || name === 'migrate' ? name : 'shop';
  return `${repository}:${[name, version, port, ...flaw.split(' ').filter(Boolean)].join('-')}`;
}

export const serviceOf = (image: string) => image.split(/[:-]/)[1] as Name;

export function imageModel(image: string, isBroken: boolean): Partial<ImageModel> {
  const crashes = isBroken || image.endsWith('crash');
  if (serviceOf(image) === 'migrate') return { exitMs: 2_000, exitCode: crashes ? 1 : 0 };
  const listens = { ports: [Number(image.split('-')[2])].filter(Boolean), afterMs: 500 };
  return crashes ? { listens, exitMs: image.includes('late') ? 7_000 : 200, exitCode: 1 } : { listens };
}

function serviceIn(stack: Stack, name: Name, release: Release, isFront: boolean): object {
  const { port, published, route, networks, monitor, endpointMode, team, flaw } = release;
  const plain = { image: imageOf(name, release), networks };
  if (name === 'migrate')
    return { ...plain, restart: 'no', depends_on: { db: { condition: 'service_healthy' } } };
  const constraints =
    flaw === 'no host' ? ['node.labels.gpu==yes'] : name === 'db' ? ['node.hostname==h1'] : [];
  const deploy = {
    replicas: isFront ? stack.replicas : 1,
    placement: { constraints },
    update_config: stack.action || monitor ? { failure_action: stack.action, monitor } : undefined,
    endpoint_mode: endpointMode,
    labels: { team, 'shoal.host': route && `http://${route.replace(/(?=\/)|$/, `:${port}`)}` },
  };
  if (name === 'db')
    return { ...plain, deploy, volumes: ['rows:/rows'], healthcheck: { test: ['CMD', 'true'] } };
  return {
    ...plain,
    deploy,
    ports: published && [`${published}:${port}`],
    secrets: isFront ? ['password'] : [],
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
  };
}

export function composeFile(stack: Stack, file: Releases): string {
  const services = entriesOf(file).map(([name, one]) => [
    name,
    serviceIn(stack, name, one, name === frontOf(file)),
  ]);
  return JSON.stringify({
    name: 's',
    services: Object.fromEntries(services),
    networks: { front: {}, back: {} },
    volumes: { rows: {} },
    secrets: { password: { external: true } },
  });
}
