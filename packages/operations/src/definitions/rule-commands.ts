/** The commands for the policies, parameters and limits of a definitions file. */

import { type PolicyName, stringifyJson, type VhostName } from '@warren/kernel'
import { type Command, type SetOperatorPolicy, type SetPolicy, VHOST_LIMITS } from '@warren/model'
import { componentCommand } from '../parameters/components.ts'
import { checkLimits, type LimitOwner, limitsParameter } from '../parameters/limits.ts'
import { deliveryLimitWarning } from '../previews/policy-preview.ts'
import type { JsonObject } from '../registry/fields.ts'
import { OPERATOR_POLICY, withObjects } from './definition-document.ts'
import { InvalidDefinition, integerField, objectField, required, textField } from './definition-fields.ts'
import { type ImportContext, vhostField } from './import-context.ts'

export function policyCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  return [policyCommand('setPolicy', context, item, item)]
}

export function parameterCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const vhost = vhostField(context, item)
  const component = textField(item, 'component')
  const value = withObjects(required(item, 'value'))
  if (component === VHOST_LIMITS) return limitCommands({ kind: 'vhost', name: vhost }, objectField({ value }, 'value'))
  if (component === OPERATOR_POLICY) {
    return [policyCommand('setOperatorPolicy', context, item, objectField({ value }, 'value'))]
  }
  const name = textField(item, 'name')
  const command = componentCommand(context.place.app.metadata, { component, vhost, name, value })
  if (!command.ok) throw new InvalidDefinition(command.error)
  return [command.value]
}

export function globalParameterCommands({ place, warn }: ImportContext, item: JsonObject): readonly Command[] {
  const name = textField(item, 'name')
  if (name === 'cluster_name') return [{ kind: 'setClusterName', name: textField(item, 'value') }]
  // Every export of RabbitMQ has global parameters, so they must not fail an import during an upgrade.
  if (!place.app.metadata.featureFlags.has('parameters')) {
    warn("skipped: the feature flag 'parameters' is not enabled")
    return []
  }
  const value = stringifyJson(item['value'] === null ? null : required(item, 'value'))
  return [{ kind: 'setParameter', component: '', vhost: '', name, value }]
}

export function limitCommands(owner: LimitOwner, limits: JsonObject): readonly Command[] {
  if (Object.keys(limits).length === 0) return []
  const checked = checkLimits(owner.kind, limits)
  if (!checked.ok) throw new InvalidDefinition(checked.error)
  const { component, vhost, name } = limitsParameter(owner)
  return [{ kind: 'setParameter', component, vhost: vhost as VhostName, name, value: stringifyJson(limits) }]
}

/** `item` has the name and the vhost, and `rule` has the other fields. */
function policyCommand(
  kind: 'setPolicy' | 'setOperatorPolicy',
  context: ImportContext,
  item: JsonObject,
  rule: JsonObject,
): SetPolicy | SetOperatorPolicy {
  const command = {
    kind,
    vhost: vhostField(context, item),
    name: textField<PolicyName>(item, 'name'),
    pattern: textField(rule, 'pattern'),
    definition: stringifyJson(withObjects(required(rule, 'definition'))),
    applyTo: textField(rule, 'apply-to', kind === 'setPolicy' ? 'all' : 'queues'),
    priority: integerField(rule, 'priority', 0),
  }
  const warning = deliveryLimitWarning(command)
  if (warning !== undefined) context.warn(warning)
  return command
}
