/** Describes the new settings of a queue that remove none of its present messages. */
import type { NodeId } from '@warren/kernel'
import { droppingExpiryMs, type QueueRecord, type QueueSettings } from '@warren/model'

export interface QueueChange {
  readonly before: QueueRecord
  readonly after: QueueRecord
}

/** Each text is a predicate whose subject is the queue. */
export function settingTexts(change: QueueChange, nameOf: (node: NodeId) => string): readonly string[] {
  const [old, now] = [change.before.settings, change.after.settings]
  return [...replicaEffects(change, nameOf), ...lifetimeEffects(old, now), ...orderEffects(old, now)]
}

function replicaEffects({ before, after }: QueueChange, nameOf: (node: NodeId) => string): string[] {
  const added = after.mirrors.filter((node) => !before.mirrors.includes(node) && node !== before.leader)
  const removed = before.mirrors.filter((node) => !after.mirrors.includes(node) && node !== after.leader)
  return [
    ...(after.leader === before.leader ? [] : [`moves the leader to ${nameOf(after.leader)}`]),
    ...added.map((node) => `adds a mirror on ${nameOf(node)}`),
    ...removed.map((node) => `drops the mirror on ${nameOf(node)}`),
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
