/** Fills in the templates of a service for one task, on the host that creates the container. */
import type { ClaimWork } from '../../auction/claims/work.ts';
import type { ContainerOptions } from '../../base/engine.ts';
import { fillTemplates, type TemplateContext } from '../../base/formats/templates.ts';
import { slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';

export type TemplateFiller = (text: string) => string;

/**
 * Returns the function that fills in templates for one container. As with Docker, each container has its own
 * task name and id.
 */
export function templateFiller(
  state: State,
  service: Service,
  { slot, container }: ClaimWork,
): TemplateFiller {
  const { name, id, spec } = service;
  const { os = '', arch = '' } = state.local.engine ?? {};
  const facts: TemplateContext = {
    node: { hostname: hostName(state, state.self), id: state.self, os, arch },
    task: { slot: slotIndex(slot), name: container, id: container.slice(container.lastIndexOf('.') + 1) },
    service: { name, id, labels: spec.Labels ?? {} },
  };
  return (text) => fillTemplates(text, facts);
}

/** Fills in the templates in the hostname and in the source and target of mounts. */
export function fillOptionTemplates(
  { HostConfig, ...rest }: ContainerOptions,
  fill: TemplateFiller,
): ContainerOptions {
  const { Hostname } = rest;
  const { Mounts, Tmpfs } = HostConfig ?? {};
  const filled = {
    ...(Array.isArray(Mounts) && { Mounts: Mounts.map((mount: Ends) => filledMount(mount, fill)) }),
    ...(typeof Tmpfs === 'object' && {
      Tmpfs: Object.fromEntries(Object.entries(Object(Tmpfs)).map(([path, how]) => [fill(path), how])),
    }),
  };
  return {
    ...rest,
    ...(typeof Hostname === 'string' && { Hostname: fill(Hostname) }),
    ...(HostConfig && { HostConfig: { ...HostConfig, ...filled } }),
  };
}

interface Ends {
  Source: string;
  Target: string;
}

const filledMount = (mount: Ends, fill: TemplateFiller): Ends => ({
  ...mount,
  Source: fill(mount.Source),
  Target: fill(mount.Target),
});
