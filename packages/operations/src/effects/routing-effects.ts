/** The queues and exchanges that stay, but lose the target of the messages that the broker routes for them. */
import { ITEM_US } from '@warren/kernel'
import type { ExchangeRecord, Metadata, MetadataEvent, QueueRecord } from '@warren/model'
import { inSlices } from '../node/activity.ts'
import type { Place } from '../node/node-control.ts'
import { type FoundEffects, type ObjectEffect, queueObject } from '../registry/effects.ts'
import { deadLetterRoute, retainedBytesMax } from './dead-letter-route.ts'
import type { Trial } from './trial.ts'

/** `metadata` is the state before the trial. */
export async function routingEffects(place: Place, metadata: Metadata, trial: Trial): Promise<FoundEffects> {
  const vhosts = [...trial.vhosts]
  const sources = vhosts
    .flatMap((vhost) => [...trial.metadata.queues(vhost)])
    .flatMap(({ uid }) => metadata.queueByUid(uid) ?? [])
    .filter(({ settings }) => settings.deadLetterExchange !== undefined)
  const ofQueues = await inSlices().map(sources, ITEM_US.clientRow, (queue) =>
    lostTarget(place, metadata, trial, queue),
  )
  const ofExchanges = vhosts
    .flatMap((vhost) => [...metadata.exchanges(vhost)])
    .flatMap((exchange) => lostAlternate(metadata, trial, exchange))
  return { objects: [...ofQueues.flat(), ...ofExchanges, ...lostSources(trial)] }
}

function lostTarget(place: Place, metadata: Metadata, trial: Trial, before: QueueRecord): readonly ObjectEffect[] {
  const after = trial.metadata.queueByUid(before.uid)
  if (after === undefined || trial.deadLetterRoute(after).kind !== 'none') return []
  if (deadLetterRoute(metadata, before).kind === 'none') return []

  const { deadLetterExchange: exchange, keepsUnroutable } = after.settings
  const cause =
    exchange === undefined
      ? 'it no longer has a dead-letter exchange'
      : `its dead-letter exchange '${exchange}' no longer leads to a queue`
  const otherwise = retainedBytesMax(place, after) > 0 ? 'are retained as dropped' : 'are lost'
  const fate = keepsUnroutable === true && exchange !== undefined ? 'wait in the queue' : otherwise
  const reason = `${cause}, so the messages that it rejects, expires or drops ${fate}`
  return [{ object: queueObject(before), change: 'harmed', reason }]
}

function lostAlternate(metadata: Metadata, trial: Trial, before: ExchangeRecord): readonly ObjectEffect[] {
  const { vhost, name, alternateExchange: old } = before
  const after = trial.metadata.exchange(vhost, name)
  if (after === undefined || old === undefined || metadata.exchange(vhost, old) === undefined) return []
  const now = after.alternateExchange
  if (now !== undefined && trial.metadata.exchange(vhost, now) !== undefined) return []
  const reason = `its unroutable messages no longer go to alternate exchange '${old}'`
  return [{ object: { kind: 'exchange', vhost, name }, change: 'harmed', reason }]
}

/** The destinations that were bound to a deleted exchange. */
function lostSources({ events, metadata }: Trial): readonly ObjectEffect[] {
  const bindings = events.flatMap((event: MetadataEvent) => (event.kind === 'unbound' ? event.bindings : []))
  const effects = new Map<string, ObjectEffect>()
  for (const { vhost, source, destination } of bindings) {
    const target =
      destination.kind === 'queue'
        ? metadata.queue(vhost, destination.name)
        : metadata.exchange(vhost, destination.name)
    if (target === undefined || metadata.exchange(vhost, source) !== undefined) continue
    const object = { kind: destination.kind, vhost, name: destination.name }
    const reason = `it no longer receives messages from exchange '${source}'`
    effects.set(JSON.stringify([object, source]), { object, change: 'harmed', reason })
  }
  return [...effects.values()]
}
