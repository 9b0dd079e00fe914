/** The definitions of a RabbitMQ as they can be here: what has another form gets it, what has no place is left out, and both are told. */

import type { NodeId, VhostName } from '@warren/kernel'
import { type DomainError, domainErrorText, type Json, type Metadata, VHOST_LIMITS } from '@warren/model'
import { isJsonObject, type JsonObject, OPERATOR_POLICY, sectionOf } from '../../definitions/definition-document.ts'
import { commandsFor } from '../../definitions/import-definitions.ts'
import { withoutWays } from '../carrying/way-exchanges.ts'
import { keyOf } from '../name-key.ts'
import { typeOf } from './definitions-file.ts'

export type Difference = {
  /** Of a definition. */
  readonly kind: string
  readonly vhost: string
  readonly name: string
  readonly isLeftOut: boolean
  readonly means: string
}

export interface AdaptedDefinitions {
  readonly document: JsonObject
  readonly differences: readonly Difference[]
}

/** This cluster has its own. */
const OWN_GLOBALS: ReadonlySet<Json | undefined> = new Set(['cluster_name', 'internal_cluster_id'])
/** They say nothing of the definition itself. */
const PASSING: ReadonlySet<DomainError['kind']> = new Set(['queueLimitReached', 'homeNodeDown', 'diskFull'])
/** Nothing has this name. */
const TRIAL = 'warren.migration.trial'
const PLUGIN_PARAMETER = 'it goes on there; make it here once its queues have moved'

export function adaptDefinitions(metadata: Metadata, leader: NodeId, definitions: JsonObject): AdaptedDefinitions {
  const original = withTypes(withoutWays(definitions))
  const differences: Difference[] = []
  const [trialVhost] = [...metadata.vhosts()]
  const note = (kind: string, item: JsonObject, means: string, isLeftOut = true): void => {
    const name = kind === 'binding' ? `${item['source']} to ${item['destination']}` : String(item['name'])
    differences.push({ kind, vhost: String(item['vhost']), name, isLeftOut, means })
  }
  const refusal = (section: string, item: JsonObject): DomainError | undefined => {
    const options = { leader, vhost: trialVhost?.name as VhostName, onPassedOver: () => undefined } // Of a cluster without vhosts all are refused.
    for (const command of commandsFor(metadata, section, { ...item, name: TRIAL }, options) ?? []) {
      const answer = metadata.evaluate(command)
      if (answer?.ok === false && !PASSING.has(answer.error.kind)) return answer.error
    }
    return undefined
  }
  const gone = new Set<string>()
  const fitting = (section: 'queues' | 'exchanges', kind: 'queue' | 'exchange'): readonly JsonObject[] =>
    sectionOf(original, section).filter((item) => {
      const error = refusal(section, item)
      if (error === undefined) return true
      gone.add(keyOf(kind, item['vhost'], item['name']))
      note(kind, item, leftOutText(item, error))
      return false
    })
  const queues = fitting('queues', 'queue')
  const exchanges = fitting('exchanges', 'exchange')
  const bindings = sectionOf(original, 'bindings').filter((item) => {
    const { vhost, source, destination, destination_type: type } = item
    const isFitting = !gone.has(keyOf('exchange', vhost, source)) && !gone.has(keyOf(String(type), vhost, destination))
    if (!isFitting) note('binding', item, 'an end of it is left out')
    return isFitting
  })
  const policies = sectionOf(original, 'policies').flatMap((item) => adaptPolicy(item, refusal, note))
  const parameters = sectionOf(original, 'parameters').filter((item) => {
    const isKept = item['component'] === VHOST_LIMITS || item['component'] === OPERATOR_POLICY
    if (!isKept) note('parameter', { ...item, name: `${item['component']} ${item['name']}` }, PLUGIN_PARAMETER)
    return isKept
  })
  const globals = sectionOf(original, 'global_parameters').filter(({ name }) => !OWN_GLOBALS.has(name))
  return {
    document: { ...original, queues, exchanges, bindings, policies, parameters, global_parameters: globals },
    differences,
  }
}

/** The type of a queue as its argument, by which it is known here. */
function withTypes(document: JsonObject): JsonObject {
  const queues = sectionOf(document, 'queues').map((queue) => {
    const type = typeOf(queue)
    const given = isJsonObject(queue['arguments']) ? queue['arguments'] : {}
    return type === 'classic' ? queue : { ...queue, arguments: { ...given, 'x-queue-type': type } }
  })
  return { ...document, queues }
}

function leftOutText({ arguments: given, type }: JsonObject, error: DomainError): string {
  if (isJsonObject(given) && given['x-queue-type'] === 'stream')
    return 'there are no streams here: whoever uses it stays, or takes a queue'
  if (error.kind === 'unknownExchangeType') return `the exchange type ${type} is unknown here`
  return domainErrorText(error).text
}

/** Without keys that mean nothing here, and for all queues where it was for a type of them. */
function adaptPolicy(
  item: JsonObject,
  refusal: (section: string, item: JsonObject) => DomainError | undefined,
  note: (kind: string, item: JsonObject, means: string, isLeftOut?: boolean) => void,
): readonly JsonObject[] {
  const changes: string[] = []
  let policy = item
  const change = (fields: JsonObject, text: string): void => {
    policy = { ...policy, ...fields }
    changes.push(text)
  }
  const target = item['apply-to']
  if (target === 'streams') {
    note('policy', item, 'it is for streams, which are not here')
    return []
  }
  if (target === 'classic_queues' || target === 'quorum_queues')
    change({ 'apply-to': 'queues' }, `it was for ${target} and is for all queues`)
  const original = isJsonObject(item['definition']) ? item['definition'] : {}
  if (original['ha-mode'] === 'nodes' && Array.isArray(original['ha-params'])) {
    const count = original['ha-params'].length
    const definition = { ...original, 'ha-mode': 'exactly', 'ha-params': count }
    change({ definition }, `ha-mode nodes names others than there are here: it is exactly ${count}`)
  }
  for (;;) {
    const error = refusal('policies', policy)
    if (error === undefined) break
    const definition = isJsonObject(policy['definition']) ? policy['definition'] : {}
    const refused = refusedKeys(error).filter((key) => definition[key] !== undefined)
    const rest = Object.entries(definition).filter(([key]) => !refused.includes(key))
    if (refused.length === 0 || rest.length === 0) {
      note('policy', item, refused.length === 0 ? domainErrorText(error).text : `${refused.join(', ')}: without effect`)
      return []
    }
    change({ definition: Object.fromEntries(rest) }, `${refused.join(', ')}: without effect here, left out`)
  }
  if (changes.length > 0) note('policy', item, changes.join('; '), false)
  return [policy]
}

function refusedKeys(error: DomainError): readonly string[] {
  if (error.kind !== 'invalidPolicy') return []
  return error.problems.flatMap((problem) => {
    if (problem.kind === 'unknownKeys') return problem.entries.map(([key]) => key)
    return problem.kind === 'invalidValue' || problem.kind === 'modeMissing' ? [problem.key] : []
  })
}
