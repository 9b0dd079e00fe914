/** The effects on shovels and federation links. */
import type { VhostName } from '@warren/kernel'
import { type Metadata, type MetadataEvent, suspensionOf } from '@warren/model'
import { linkSubjectsOf, SHOVEL, UPSTREAM } from '@warren/shovel'
import type { Place } from '../node/node-control.ts'
import { type FoundEffects, joinedEffects, type ObjectEffect, type ObjectKind } from '../registry/effects.ts'
import { backlogEffects, shovelStopEffects } from './shovel-effects.ts'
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
    if (old === undefined || suspensionOf(metadata, old) !== undefined) return []
    return [...trial.vhosts].some((vhost) => vhost === old.vhost) ? [old] : []
  })
  const objects = [...trial.events.flatMap(deletedLinks), ...endedLinks(metadata, trial)]
  return joinedEffects([{ objects }, await shovelStopEffects(place, stopped), await backlogEffects(place, trial)])
}

function deletedLinks(event: MetadataEvent): readonly ObjectEffect[] {
  if (event.kind !== 'parameterCleared') return []
  const { component, vhost, name } = event.parameter
  const kind = KINDS.get(component)
  return kind === undefined ? [] : [{ object: { kind, vhost, name }, change: 'deleted', reason: '' }]
}

function endedLinks(metadata: Metadata, trial: Trial): readonly ObjectEffect[] {
  const linksOf = (state: Metadata) =>
    new Map(
      [...linkSubjectsOf(state)]
        .filter(({ vhost }) => trial.vhosts.has(vhost as VhostName)) // Only looked up.
        // The upstream queue of a suspended link belongs to another cluster.
        .filter(
          ({ vhost, upstream: { name } }) => suspensionOf(state, { component: UPSTREAM, vhost, name }) === undefined,
        )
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
