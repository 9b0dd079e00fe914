/** The effects of new settings on the messages that a queue already has. */
import { ITEM_US } from '@warren/kernel'
import { droppingExpiryMs, type QueueRecord, type QueueSettings } from '@warren/model'
import { inSlices } from '../node/activity.ts'
import type { Place } from '../node/node-control.ts'
import type { StatisticsJson } from '../node/node-reports.ts'
import { messagesIn } from '../queues/queue-view.ts'
import { type FoundEffects, joinedEffects, type MessageEffect, queueObject } from '../registry/effects.ts'
import { objectText } from '../registry/effects-report.ts'
import { type DeadLetterRoute, retainedBytesMax } from './dead-letter-route.ts'
import { countsOf, unknownCount } from './queue-counts.ts'
import { type QueueChange, settingTexts } from './setting-texts.ts'
import type { Trial } from './trial.ts'

export type { QueueChange }

/** Messages that leave a queue, before their fate is known. */
export type Drop = Omit<MessageEffect, 'object' | 'fate'>

export async function changeEffects(
  place: Place,
  changes: readonly QueueChange[],
  trial: Trial,
): Promise<FoundEffects> {
  const slices = inSlices()
  const risky: QueueChange[] = []
  const routes = new Map<number, DeadLetterRoute>()
  await slices.each(changes, ITEM_US.queueAnalysis, (change) => {
    if (!dependsOnCounts(change)) return
    risky.push(change)
    routes.set(change.after.uid, trial.deadLetterRoute(change.after))
  })
  const targets = [...routes.values()].flatMap(limitedTargets)
  const counts = await countsOf(place, [...new Set([...risky.map(({ before }) => before), ...targets])])

  const parts: FoundEffects[] = []
  const arrivals = new Map<QueueRecord, number>()
  await slices.each(risky, ITEM_US.queueAnalysis, (change) => {
    const { before, after } = change
    const numbers = counts.get(before.uid)
    if (numbers === undefined) {
      parts.push({ unknown: [unknownCount(place, before, 'drops')] })
      return
    }
    const route = routes.get(after.uid) ?? { kind: 'none' }
    const drops = lowersLimit(change) ? overflowOf(after.settings, numbers) : []
    const dropped = drops.reduce((sum, { count }) => sum + count, 0)
    for (const target of limitedTargets(route)) arrivals.set(target, (arrivals.get(target) ?? 0) + dropped)
    const object = queueObject(before)
    const removals = removalsOf(change, numbers).map((drop) => ({ object, fate: 'lost', ...drop }) as const)
    parts.push(refusalsOf(change, numbers))
    parts.push(...drops.map((drop) => fateOf(place, change, route, drop, numbers)), { messages: removals })
  })

  for (const [target, count] of arrivals) {
    if (count > 0) parts.push(displacedIn(place, trial, { target, count }, counts.get(target.uid)))
  }
  const nameOf = (node: QueueRecord['leader']): string => trial.metadata.member(node)?.name ?? node
  const notes = await slices.map(changes, ITEM_US.queueAnalysis, (change) => {
    const texts = settingTexts(change, nameOf)
    return texts.length === 0 ? [] : [`${objectText(queueObject(change.before))}: ${texts.join('; ')}.`]
  })
  return joinedEffects([...parts, { notes: notes.flat() }])
}

/** The limits above which the queue drops its oldest messages. */
function dropLimits(settings: QueueSettings): { readonly messages: number; readonly bytes: number } {
  const { overflow, messagesMax = Infinity, messageBytesMax = Infinity, stream } = settings
  const drops = overflow === 'drop-head' && stream === undefined
  return { messages: drops ? messagesMax : Infinity, bytes: drops ? messageBytesMax : Infinity }
}

function lowersLimit({ before, after }: QueueChange): boolean {
  const [old, now] = [dropLimits(before.settings), dropLimits(after.settings)]
  return now.messages < old.messages || now.bytes < old.bytes
}

function dependsOnCounts(change: QueueChange): boolean {
  return lowersLimit(change) || refusesSooner(change) || removalReasons(change).length > 0
}

function refusesSooner({ before: { settings: old }, after: { settings: now } }: QueueChange): boolean {
  const isLower = (limit: 'messagesMax' | 'messageBytesMax'): boolean =>
    (now[limit] ?? Infinity) < (old.overflow === 'drop-head' ? Infinity : (old[limit] ?? Infinity))
  return now.overflow !== 'drop-head' && (isLower('messagesMax') || isLower('messageBytesMax'))
}

function refusalsOf(change: QueueChange, { messagesReady, messageBytesReady }: StatisticsJson): FoundEffects {
  const { messagesMax = Infinity, messageBytesMax = Infinity } = change.after.settings
  if (!refusesSooner(change) || (messagesReady < messagesMax && messageBytesReady < messageBytesMax)) return {}
  return {
    objects: [{ object: queueObject(change.before), change: 'harmed', reason: 'it is full, and rejects publishes' }],
  }
}

function limitedTargets(route: DeadLetterRoute): readonly QueueRecord[] {
  const isLimited = ({ settings }: QueueRecord): boolean => Object.values(dropLimits(settings)).some(Number.isFinite)
  return route.kind === 'certain' ? route.targets.filter(isLimited) : []
}

/** Unacknowledged messages do not count towards a limit, but overflow the queue when they are requeued. */
function overflowOf(settings: QueueSettings, numbers: StatisticsJson): readonly Drop[] {
  const max = dropLimits(settings)
  const { messageBytesReady, messageBytesUnacknowledged, messagesUnacknowledged: unacknowledged } = numbers
  const waiting = numbers.messagesReady + (numbers.messagesDelayed ?? 0)
  const now = Math.max(0, waiting - max.messages)
  const overLength = { count: now, unacknowledged: 0, reason: `its length limit becomes ${max.messages}` }

  // The statistics lack the size of each message, so any of them may have to leave.
  const excessBytes = messageBytesReady + messageBytesUnacknowledged - max.bytes
  if (excessBytes > 0) {
    const reason = `its messages exceed its new limit of ${max.bytes} bytes by ${excessBytes} bytes`
    return [overLength, { count: waiting - now + unacknowledged, unacknowledged, at_most: true, reason }]
  }
  const later = Math.max(0, waiting + unacknowledged - max.messages) - now
  const reason = `its ${unacknowledged} unacknowledged messages exceed that limit if they are requeued`
  return [overLength, { count: later, unacknowledged: later, at_most: true, reason }]
}

/** Whether dropped messages are lost, dead-lettered or retained. */
export function fateOf(
  place: Place,
  { before, after }: QueueChange,
  route: DeadLetterRoute,
  drop: Drop,
  numbers: StatisticsJson,
): FoundEffects {
  if (drop.count === 0) return {}
  const object = queueObject(before)
  const { deadLetterExchange: exchange } = after.settings
  if (route.kind === 'certain') return { messages: [{ object, fate: 'dead_lettered', ...drop }] }

  const bytesMax = retainedBytesMax(place, after)
  const fate = bytesMax > 0 ? 'retained' : 'lost'
  const messages: MessageEffect[] = []
  if (route.kind === 'perMessage') {
    const reason = `dead-letter exchange '${exchange}' routes only some routing keys or headers to a queue`
    messages.push({ object, fate: 'dead_lettered', ...drop, at_most: true })
    messages.push({ object, fate, ...drop, at_most: true, reason })
  } else {
    const cause = exchange === undefined ? '' : `, and dead-letter exchange '${exchange}' routes them to no queue`
    messages.push({ object, fate, ...drop, reason: `${drop.reason}${cause}` })
  }
  if (fate === 'retained' && numbers.messageBytesReady + numbers.messageBytesUnacknowledged > bytesMax) {
    const reason = `only ${bytesMax} bytes of dropped messages are retained`
    messages.push({ object, fate: 'lost', ...drop, at_most: true, reason })
  }
  return { messages }
}

/** `count` arriving messages push the oldest messages out of a target that has a length limit. */
function displacedIn(
  place: Place,
  trial: Trial,
  { target, count: arriving }: { readonly target: QueueRecord; readonly count: number },
  numbers: StatisticsJson | undefined,
): FoundEffects {
  if (numbers === undefined) return { unknown: [unknownCount(place, target, 'drops')] }
  const max = dropLimits(target.settings)
  const total = numbers.messagesReady + (numbers.messagesDelayed ?? 0) + arriving
  const count = max.bytes < Infinity ? total : Math.max(0, total - max.messages)
  const reason = 'it receives messages beyond its length limit'
  const drop = { count, unacknowledged: 0, at_most: true, reason } as const
  return fateOf(place, { before: target, after: target }, trial.deadLetterRoute(target), drop, numbers)
}

/** The new settings that delete messages without dead-lettering them, each with the state in which it does. */
function removalReasons({ before, after }: QueueChange): readonly [string, (numbers: StatisticsJson) => boolean][] {
  const old = before.settings.stream
  const { bytesMax = Infinity, ageMsMax = Infinity, compactionKey } = after.settings.stream ?? {}
  const expiresMs = droppingExpiryMs(after.settings) ?? Infinity
  const reasons: [string, (numbers: StatisticsJson) => boolean][] = []
  if (expiresMs < (droppingExpiryMs(before.settings) ?? Infinity)) {
    reasons.push([`it is deleted after ${expiresMs} ms without use`, ({ consumers }) => consumers === 0])
  }
  if (bytesMax < (old?.bytesMax ?? Infinity)) {
    const isTooLarge = ({ stream }: StatisticsJson): boolean => (stream?.diskBytes ?? Infinity) > bytesMax
    reasons.push([`it removes the oldest segments beyond ${bytesMax} bytes`, isTooLarge])
  }
  if (ageMsMax < (old?.ageMsMax ?? Infinity)) {
    reasons.push([`it removes the segments that are older than ${ageMsMax} ms`, () => true])
  }
  if (compactionKey !== undefined && compactionKey !== old?.compactionKey) {
    reasons.push([`it keeps only the latest message for each value of the header ${compactionKey}`, () => true])
  }
  return reasons
}

function removalsOf(change: QueueChange, numbers: StatisticsJson): readonly Drop[] {
  const reasons = removalReasons(change).flatMap(([reason, applies]) => (applies(numbers) ? [reason] : []))
  if (reasons.length === 0) return []
  return [{ count: messagesIn(numbers), unacknowledged: 0, at_most: true, reason: reasons.join(', and ') }]
}
