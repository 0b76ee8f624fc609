/**
 * Rules that lead the addresses of services to tasks (rule L5). They have a table of their own, which stays
 * while an agent restarts. `firewall.ts` then checks the translated connections like all others.
 *
 * Connection tracking keeps a UDP flow with its first task for as long as packets come. So each task has a
 * zone for such flows, and a flow that is led to another task counts as a new one.
 */
import { addressInBlock, blockCidr, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import { SERVICE_IP_RANGE, serviceAddressIn } from '../../../protocol/base/addresses/service-block.ts';
import { hash32 } from '../../../protocol/base/random.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import { containersBehindVips, type VipTranslation } from '../../../protocol/network/overlay/translations.ts';
import { BRIDGES, NFT_SERVICE_IP_TABLE, quotedList } from '../../base/system/link-names.ts';
import { nftDeleteTable, nftElements } from './nft-text.ts';

export const NFT_DELETE_TRANSLATIONS = nftDeleteTable('ip', NFT_SERVICE_IP_TABLE);

/** One of the two things that the kernel does with the task which it has chosen for a packet. */
interface Step {
  name: string;
  hook: string;
  /** the statement, and the type and value of its argument for a task */
  statement: string;
  type: string;
  argumentFor(task: string): string | number;
}

const STEPS: Step[] = [
  {
    name: 'zones',
    hook: 'type filter hook prerouting priority -250; policy accept; meta l4proto != udp accept;',
    statement: 'ct original zone set',
    type: 'ct zone',
    argumentFor: (task) => 1 + (hash32(task) % 0xffff),
  },
  {
    name: 'tasks',
    hook: 'type nat hook prerouting priority -120; policy accept;',
    statement: 'dnat to',
    type: 'ip daddr',
    argumentFor: (task) => task,
  },
];

/** Makes one transaction that replaces all rules. */
export const translationRules = (translations: readonly VipTranslation[]): string => `
${NFT_DELETE_TRANSLATIONS}
table ip ${NFT_SERVICE_IP_TABLE} {
  ${STEPS.map((step) => rulesOf(step, translations)).join('\n  ')}
}
`;

function rulesOf(step: Step, translations: readonly VipTranslation[]): string {
  const { name, hook, statement, type, argumentFor } = step;
  const slots = translations.flatMap(({ block, slots }) =>
    slots.map(([number, task]) => `${addressInBlock(block, number)} : ${argumentFor(task)}`),
  );
  const served = translations.filter(({ to }) => to.length > 0);
  const chainOf = (block: IpBlock): string => `${name}_${block}`;
  // A map of verdicts would miss packets while it is replaced, and their connections would be refused.
  const blocks = served.map(({ block }) => `ip daddr ${blockCidr(block)} goto ${chainOf(block)}`);
  return `map slot_${name} { typeof ip daddr : ${type}; ${nftElements(slots)} }
  ${served.map((one) => `chain ${chainOf(one.block)} { ${anyTask(step, one)}; }`).join('\n  ')}
  chain ${name} {
    ${hook}
    ip daddr != ${SERVICE_IP_RANGE} accept
    iifname != { ${quotedList(BRIDGES)} } accept
    ${statement} ip daddr map @slot_${name}
    ip daddr @slot_${name} accept
    ${blocks.join('\n    ')}
  }`;
}

/** Chooses by the client's address and port, so that both steps take the same task. */
function anyTask({ statement, argumentFor }: Step, { block, to, isSharded }: VipTranslation): string {
  const tasks = to.map((task, at) => `${at} : ${argumentFor(task)}`).join(', ');
  const chosen =
    to.length === 1
      ? argumentFor(to[0]!)
      : `jhash ip saddr . th sport mod ${to.length} seed 1 map { ${tasks} }`;
  return `${isSharded ? `ip daddr ${serviceAddressIn(block)} ` : ''}${statement} ${chosen}`;
}

/** True if the only difference is more tasks behind addresses that led somewhere already. */
export const onlyAddsServiceIpTasks = (
  before: readonly VipTranslation[],
  now: readonly VipTranslation[],
): boolean =>
  before.length === now.length &&
  before.every((one, at) => {
    const { block, to, isSharded } = one;
    const later = now[at];
    const kept = new Set(later && containersBehindVips(later));
    const isGrown = to.length > 0 && !isSharded && containersBehindVips(one).every((task) => kept.has(task));
    return later?.block === block && later.isSharded === isSharded && (isGrown || sameValue(one, later));
  });
