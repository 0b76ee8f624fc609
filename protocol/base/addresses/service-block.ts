/**
 * The addresses of a service, which outlive its containers (rule L3). Each service has one block of 256: `.N`
 * stands for replica N, and `.254` for the whole service. The client's own host translates them, so they are
 * never on a wire.
 */
import { hash32 } from '../random.ts';
import { addressInBlock, type IpBlock } from './range.ts';

/** These addresses are reserved, and no public network has them. Istio and Consul use 240.x.x.x. */
const FIRST_BLOCK: IpBlock = 241 << 16;
const BLOCKS = 14 << 16;

export const SERVICE_IP_RANGE = `${addressInBlock(FIRST_BLOCK, 0)}-${addressInBlock(FIRST_BLOCK + BLOCKS - 1, 255)}`;

/** The highest number of replicas that get an address of their own. */
export const MAX_SLOT_ADDRESSES = 253;

export const serviceAddressIn = (block: IpBlock): string => addressInBlock(block, MAX_SLOT_ADDRESSES + 1);

export const isServiceIpBlock = (block: unknown): block is IpBlock =>
  Number.isInteger(block) && Number(block) >= FIRST_BLOCK && Number(block) < FIRST_BLOCK + BLOCKS;

/**
 * Chooses a block by the service's name, so that a service which is removed and deployed again gets the same
 * addresses.
 */
export function chooseServiceIpBlock(name: string, taken: ReadonlySet<IpBlock | null>): IpBlock {
  for (let draw = 0; ; draw++) {
    const block = FIRST_BLOCK + (hash32(`${name} ${draw}`) % BLOCKS);
    if (!taken.has(block)) return block;
  }
}
