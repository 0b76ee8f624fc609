/** Reads placement constraints and preferences, which say on which hosts a service may run. */
import { didYouMean } from '../../../protocol/base/text/nearest.ts';
import type { Value } from '../read/tree.ts';
import { expected, readText, reject, rejectUnsupported, type Scope, within } from '../read/values.ts';
import { note } from '../report.ts';

const FORM = /^\s*([^\s=!]+)\s*(==|!=)\s*(\S(?:.*\S)?)\s*$/;

const HONOURED = [
  'node.hostname',
  'node.id',
  'node.role',
  'node.platform.os',
  'node.platform.arch',
  'node.labels.NAME',
  'engine.labels.NAME',
];

/** Attribute names are case-insensitive, as in Docker. */
const isHonoured = (attribute: string): boolean =>
  /^(node\.(hostname|id|role|platform\.(os|arch)|labels\..+)|engine\.labels\..+)$/i.test(attribute);

/** Returns `node.hostname == alpha` as written. */
export const readConstraint = (value: Value, scope: Scope): string | undefined => {
  const text = readText(value, scope);
  if (text === undefined) return undefined;
  const attribute = FORM.exec(text)?.[1];
  if (attribute === undefined)
    return reject(value, scope, `expected ATTRIBUTE == VALUE or ATTRIBUTE != VALUE, found '${text}'`);
  if (isHonoured(attribute)) return text.trim();
  if (attribute.toLowerCase() === 'node.ip')
    return rejectUnsupported(value, scope, "'node.ip' is not supported yet; use node.hostname or a label");
  const known = `expected ${HONOURED.join(', ')}${didYouMean(attribute, HONOURED)}`;
  return reject(value, scope, `'${attribute}' is not known; ${known}`);
};

/** Reads `spread: node.labels.zone`. Docker takes any attribute, and ignores unknown attributes. */
export const readPreference = (value: Value, scope: Scope): string | undefined => {
  const spread = value.kind === 'map' ? value.entries.get('spread') : undefined;
  if (value.kind !== 'map' || !spread || value.entries.size > 1)
    return expected(value, scope, 'spread: ATTRIBUTE, such as spread: node.labels.zone');
  const attribute = readText(spread.value, within(scope, 'spread'));
  if (attribute !== undefined && !isHonoured(attribute))
    note(
      scope.report,
      'no-effect',
      spread.value.at,
      scope.key,
      `hosts have no attribute '${attribute}', so this preference has no effect, as in Docker`,
    );
  return attribute;
};
