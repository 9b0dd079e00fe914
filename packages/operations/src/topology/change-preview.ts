/** Describes the consequences of new settings for a queue, for `change_queue --dry-run` and previews of policies. */

import { tableToPlain } from '@warren/codec'
import { type NodeId, ok } from '@warren/kernel'
import type { ChangeQueue, Json, QueueRecord, QueueSettings } from '@warren/model'
import { droppingExpiryMs } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import type { StatisticsJson } from '../node/node-reports.ts'
import { queueNumbers } from '../queues/queue-view.ts'
import type { Outcome } from '../registry/action.ts'

export type ChangePreview = { readonly before: Json; readonly after: Json; readonly effects: readonly string[] }

export async function previewChange(
  place: Place,
  before: QueueRecord,
  command: ChangeQueue,
): Promise<Outcome<ChangePreview>> {
  const { metadata } = place.app
  const after = metadata.previewChange(command)
  if (!after.ok) return after
  const numbers = await queueNumbers(place, [before], { contents: false, warnings: [] })
  const nameOf = (node: NodeId): string => metadata.member(node)?.name ?? node
  const effects = queueEffects({ before, after: after.value }, numbers.get(before.uid), nameOf)
  return ok({ before: factsOf(before), after: factsOf(after.value), effects })
}

function factsOf({ name, former, settings, arguments: declared, policy, operatorPolicy }: QueueRecord): Json {
  return {
    name,
    former_names: former?.names ?? [],
    type: settings.type,
    arguments: tableToPlain(declared) as Json, // Plain values are JSON.
    policy: policy ?? null,
    operator_policy: operatorPolicy ?? null,
  }
}

interface RecordChange {
  readonly before: QueueRecord
  readonly after: QueueRecord
}

/** `numbers` is undefined if the leader of the queue is down or did not respond. */
export function queueEffects(
  change: RecordChange,
  numbers: StatisticsJson | undefined,
  nameOf: (node: NodeId) => string,
): string[] {
  const [old, now] = [change.before.settings, change.after.settings]
  return [
    ...replicaEffects(change, nameOf),
    ...limitEffects(now, numbers),
    ...retentionEffects(old, now),
    ...lifetimeEffects(old, now),
    ...orderEffects(old, now),
  ]
}

/** The effects that discard messages which the queue already contains. */
export function queueLosses({ before, after }: RecordChange, numbers: StatisticsJson | undefined): string[] {
  const { overflow } = after.settings
  const expiresMs = droppingExpiryMs(after.settings) ?? Infinity
  const isAtRisk = numbers === undefined || (numbers.messagesReady > 0 && numbers.consumers === 0)
  const expiresSooner = isAtRisk && expiresMs < (droppingExpiryMs(before.settings) ?? Infinity)
  return [
    ...(overflow === 'drop-head' ? limitEffects(after.settings, numbers) : []),
    ...retentionEffects(before.settings, after.settings),
    ...(expiresSooner ? [`is deleted with its messages after ${expiresMs} ms without use`] : []),
  ]
}

function replicaEffects({ before, after }: RecordChange, nameOf: (node: NodeId) => string): string[] {
  const added = after.mirrors.filter((node) => !before.mirrors.includes(node) && node !== before.leader)
  const removed = before.mirrors.filter((node) => !after.mirrors.includes(node) && node !== after.leader)
  return [
    ...(after.leader === before.leader ? [] : [`moves the leader to ${nameOf(after.leader)}`]),
    ...added.map((node) => `adds a mirror on ${nameOf(node)}`),
    ...removed.map((node) => `drops the mirror on ${nameOf(node)}`),
  ]
}

function limitEffects(settings: QueueSettings, numbers: StatisticsJson | undefined): string[] {
  const { messagesMax = Infinity, messageBytesMax = Infinity, overflow } = settings
  const { messagesReady = 0, messageBytesReady = 0 } = numbers ?? {}
  const [tooMany, tooLarge] = [messagesReady - messagesMax, messageBytesReady - messageBytesMax]
  if (overflow !== 'drop-head') return tooMany >= 0 || tooLarge >= 0 ? ['is full, and refuses messages'] : []
  if (numbers === undefined && Math.min(messagesMax, messageBytesMax) < Infinity) {
    return ['may drop messages: the length of the queue is unknown']
  }
  return [
    ...(tooMany > 0 ? [`drops ${tooMany} messages`] : []),
    ...(tooLarge > 0 ? [`drops messages of ${tooLarge} bytes`] : []),
  ]
}

/** The settings of a stream that remove more than before. */
function retentionEffects({ stream: old }: QueueSettings, { stream: now }: QueueSettings): string[] {
  const { bytesMax = Infinity, ageMsMax = Infinity, compactionKey } = now ?? {}
  const isCompacted = compactionKey !== undefined && compactionKey !== old?.compactionKey
  return [
    ...(bytesMax < (old?.bytesMax ?? Infinity) ? [`removes the oldest segments beyond ${bytesMax} bytes`] : []),
    ...(ageMsMax < (old?.ageMsMax ?? Infinity) ? [`removes the segments that are older than ${ageMsMax} ms`] : []),
    ...(isCompacted ? [`keeps only the latest message for each value of the header ${compactionKey}`] : []),
  ]
}

function lifetimeEffects(old: QueueSettings, now: QueueSettings): string[] {
  const { messageTtlMs: ttlMs, expiresMs, deadLetterExchange: exchange } = now
  const effects: string[] = []
  if (ttlMs !== old.messageTtlMs) {
    effects.push(ttlMs === undefined ? 'new messages do not expire' : `new messages expire after ${ttlMs} ms`)
  }
  if (expiresMs !== old.expiresMs || droppingExpiryMs(now) !== droppingExpiryMs(old)) {
    const condition = droppingExpiryMs(now) === undefined ? ', once it is empty' : ''
    effects.push(
      expiresMs === undefined
        ? 'does not expire when unused'
        : `is deleted after ${expiresMs} ms without use${condition}`,
    )
  }
  if (exchange !== old.deadLetterExchange) {
    effects.push(
      exchange === undefined
        ? 'has no dead-letter exchange'
        : `dead-letters messages to ${exchange || 'the default exchange'}`,
    )
  }
  return effects
}

function orderEffects(old: QueueSettings, now: QueueSettings): string[] {
  const { priorityMax, groupKey, singleActiveConsumer: isSingle } = now
  const effects: string[] = []
  if (priorityMax !== old.priorityMax) {
    effects.push(
      priorityMax === undefined ? 'has no maximum priority' : `orders messages by priority, up to ${priorityMax}`,
    )
  }
  // Another type or message groups imply another order, which the preview reports as such.
  if (now.hasStrictPriorities !== old.hasStrictPriorities && now.type === old.type && groupKey === old.groupKey) {
    effects.push(now.hasStrictPriorities === true ? 'orders messages by 32 strict priorities' : 'has two priorities')
  }
  if (groupKey !== old.groupKey) {
    effects.push(groupKey === undefined ? 'has no message groups' : `groups messages by ${groupKey}`)
  }
  if ((isSingle === true) !== (old.singleActiveConsumer === true)) {
    effects.push(isSingle === true ? 'has a single active consumer' : 'delivers to all consumers')
  }
  return effects
}
