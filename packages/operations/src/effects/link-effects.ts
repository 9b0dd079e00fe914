/** The effects on shovels and federation links. */
import { parseTrustedJson, type VhostName } from '@warren/kernel'
import type { Metadata, MetadataEvent, ParameterRecord } from '@warren/model'
import { linkSubjectsOf, parseBrokerAddress, readShovel, SHOVEL, UPSTREAM } from '@warren/shovel'
import type { Place } from '../node/node-control.ts'
import { type FoundEffects, joinedEffects, type ObjectEffect, type ObjectKind } from '../registry/effects.ts'
import { isJsonObject } from '../registry/fields.ts'
import { exclusiveQueuesOf, listConnections } from './connection-effects.ts'
import { deletionEffects } from './queue-deletions.ts'
import type { Trial } from './trial.ts'

const KINDS = new Map<string, ObjectKind>([
  [SHOVEL, 'shovel'],
  [UPSTREAM, 'upstream'],
])

export async function linkEffects(place: Place, trial: Trial): Promise<FoundEffects> {
  const { metadata } = place.app
  // A shovel restarts when its definition changes. The queues of a deleted vhost are counted with that vhost.
  const stopped = trial.events.flatMap((event) => {
    if (event.kind !== 'parameterSet' && event.kind !== 'parameterCleared') return []
    const old = event.parameter.component === SHOVEL ? metadata.parameter(event.parameter) : undefined
    return old !== undefined && [...trial.vhosts].some((vhost) => vhost === old.vhost) ? [old] : []
  })
  const objects = [...trial.events.flatMap(deletedLinks), ...endedLinks(metadata, trial)]
  return joinedEffects([{ objects }, await shovelStopEffects(place, stopped)])
}

function deletedLinks(event: MetadataEvent): readonly ObjectEffect[] {
  if (event.kind !== 'parameterCleared') return []
  const { component, vhost, name } = event.parameter
  const kind = KINDS.get(component)
  return kind === undefined ? [] : [{ object: { kind, vhost, name }, change: 'deleted', reason: '' }]
}

/** A shovel from an exchange collects its messages in an exclusive queue, which ends with the shovel's connection. */
export async function shovelStopEffects(place: Place, shovels: readonly ParameterRecord[]): Promise<FoundEffects> {
  const sources = shovels.flatMap(({ vhost, name, value }) => {
    const definition = parseTrustedJson(value)
    const source = isJsonObject(definition) ? readShovel(definition).source : undefined
    if (source?.origin.kind !== 'exchange') return []
    return [
      {
        vhost,
        name,
        exchange: source.origin.exchange,
        addresses: source.addresses.map((text) => parseBrokerAddress(text)),
      },
    ]
  })
  if (sources.length === 0) return {}

  const { connections, unknown } = await listConnections(place)
  const parts = sources.map(async ({ vhost, name, exchange, addresses }): Promise<FoundEffects> => {
    const vhosts = addresses.flatMap((address) => (address.ok ? [address.value.vhost] : []))
    const own = connections.filter((one) => one.user_provided_name === `Shovel ${name}` && vhosts.includes(one.vhost))
    const queues = exclusiveQueuesOf(place, own).filter((queue) =>
      place.app.metadata.bindingsTo(queue).some(({ source }) => source === exchange),
    )
    const cause = `shovel '${name}' stops, and this temporary queue holds the messages that it has not moved yet`
    if (queues.length > 0 || addresses.every((address) => address.ok && address.value.host === undefined)) {
      const { messages = [], unknown = [] } = await deletionEffects(
        place,
        queues.map((queue) => ({ queue, cause })),
      )
      return { messages, unknown }
    }
    const text = `the number of messages that wait for shovel '${name}' in its temporary queue on the source broker, and are lost when it stops`
    return { unknown: [{ object: { kind: 'shovel', vhost, name }, text }] }
  })
  return joinedEffects([{ unknown }, ...(await Promise.all(parts))])
}

function endedLinks(metadata: Metadata, trial: Trial): readonly ObjectEffect[] {
  const linksOf = (state: Metadata) =>
    new Map(
      [...linkSubjectsOf(state)]
        .filter(({ vhost }) => trial.vhosts.has(vhost as VhostName)) // Only looked up.
        .map((link) => [JSON.stringify([link.kind, link.vhost, link.name, link.upstream.name]), link]),
    )
  const remaining = linksOf(trial.metadata)
  return [...linksOf(metadata)].flatMap(([key, { kind, vhost, name, upstream }]): readonly ObjectEffect[] => {
    if (remaining.has(key)) return []
    const lifetime = upstream.expiresMs === undefined ? 'until you delete it there' : `for ${upstream.expiresMs} ms`
    const leftover = `, and its queue 'federation: ${upstream.exchange ?? name} -> ...' on the upstream broker keeps filling ${lifetime}`
    const reason = `it no longer receives messages from upstream '${upstream.name}'${kind === 'exchange' ? leftover : ''}`
    return [{ object: { kind, vhost, name }, change: 'harmed', reason }]
  })
}
