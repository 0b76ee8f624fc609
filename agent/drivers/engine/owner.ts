import type { ClaimId, ContainerPlan, ObservedContainer } from '../../../protocol/base/engine.ts';
import {
  CHECK_DOMAINS_LABEL,
  CLAIM_LABEL,
  CONTAINER_NAME_LABEL,
  HOST_ID_LABEL,
  HTTP_CHECK_LABEL,
  JOINED_CONTAINERS_LABEL,
  MESH_ID_LABEL,
} from '../../../protocol/base/formats/labels.ts';

/** Owner of containers. Several agents, also of several meshes, may share one engine. */
export interface ContainerOwner {
  /** id of this host's mesh, or null before it joins one */
  mesh(): string | null;
  /** id of this host */
  host: string;
}

export type Labels = Record<string, string>;

/**
 * Whether the labels name this agent's mesh and host. Containers of other owners are never touched
 * (rule C11).
 */
export function isOurContainer(owner: ContainerOwner, labels: Labels): boolean {
  const mesh = owner.mesh();
  return mesh !== null && labels[MESH_ID_LABEL] === mesh && labels[HOST_ID_LABEL] === owner.host;
}

/**
 * The labels of a new container. The agent's labels win, so that no specification can hand a container to
 * another agent.
 */
export function containerLabels(
  owner: ContainerOwner,
  mesh: string,
  { name, claim, labels }: ContainerPlan,
): Labels {
  const own = {
    [MESH_ID_LABEL]: mesh,
    [HOST_ID_LABEL]: owner.host,
    [CLAIM_LABEL]: claim,
    [CONTAINER_NAME_LABEL]: name,
  };
  return { ...labels, ...own };
}

/**
 * Whether the labels come from an image that was made from one of our containers. Such an image passes its
 * labels on.
 */
export const areLabelsFromImage = (labels: Labels, ofImage: Labels): boolean =>
  [CLAIM_LABEL, CONTAINER_NAME_LABEL].every((label) => labels[label] === ofImage[label]);

/** Reads from a container's labels which other containers it has joined, and its check. */
export const joinedAndCheckFromLabels = ({
  [JOINED_CONTAINERS_LABEL]: joined,
  [HTTP_CHECK_LABEL]: check,
  [CHECK_DOMAINS_LABEL]: checkOrigins,
}: Labels): Pick<ObservedContainer, 'joined' | 'check' | 'checkOrigins'> => ({
  ...(joined !== undefined && { joined }),
  ...(check !== undefined && { check }),
  ...(checkOrigins !== undefined && { checkOrigins }),
});

export const claimFromLabels = (labels: Labels): ClaimId => labels[CLAIM_LABEL] ?? '';

/** Names become parts of paths and requests, so only Docker's alphabet is allowed. */
export const isContainerName = (name: string): boolean => /^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,200}$/.test(name);

export const foreignContainerError = (name: string): string =>
  `name ${name} is taken by a container that is not shoal's`;
export const otherClaimError = (name: string, claim: ClaimId): string =>
  `container ${name} is still running for another task (${claim}); it must be stopped first`;
export const NO_MESH_ERROR = 'this host is not a member of a mesh: run shoal init or shoal join first';
export const badContainerNameError = (name: string): string =>
  `"${name}" is not a valid container name: use letters, digits and _ . - and start with a letter or digit`;
