/** The dry run of a move: the messages that leave the source, and those that the limits of the targets would drop. */
import type { MessageRange } from '@warren/broker'
import { ok, type QueueName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { deadLetterRoute } from '../effects/dead-letter-route.ts'
import { type Drop, fateOf } from '../effects/queue-changes.ts'
import { countsOf, unknownCount } from '../effects/queue-counts.ts'
import type { MoveDestination, MoveObstacle } from '../node/jobs.ts'
import type { StatisticsJson } from '../node/node-reports.ts'
import { purgeEffects } from '../queues/purge-effects.ts'
import { type ActionContext, defineQueueAction, type Outcome, unavailable } from '../registry/action.ts'
import { messagesText, positionOf, unackedNotes, uncounted } from '../registry/counted-range.ts'
import { combinedEffects, type Fate, type FoundEffects, joinedEffects, queueObject } from '../registry/effects.ts'
import { objectText } from '../registry/effects-report.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { countMaxOf } from './move-job.ts'
import { MOVE_ORDER, type MoveOrder, SKIP_REASON_TEXTS } from './move-order.ts'
import { type MoveScan, scanMove } from './move-scan.ts'

/** If the scan is incomplete, `range` also covers the messages that it did not reach. */
type Counted = { readonly scan: MoveScan; readonly range: MessageRange; readonly meanBodyBytes: number }

/** The messages that one queue would receive. */
type Arrivals = { readonly messages: number; readonly bodyBytes: number; readonly isExact: boolean }

const DELETED = 'the selected messages are deleted'

export const countMove = defineQueueAction({
  name: 'countMove',
  summary: "Count the messages of a move on the queue's leader",
  input: MOVE_ORDER,
  destroys: false,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  async run({ app }, order, uid): Promise<Outcome<Counted>> {
    await app.barrier() // The target may have been declared on another node a moment ago.
    const numbers = await app.queueStatistics(uid, false) // Completes the pending deliveries, requeues and expiries.
    const record = app.metadata.queueByUid(uid)
    const waiting = app.leaderQueue(uid)?.waitingRange()
    if (record === undefined || numbers === undefined || waiting === undefined) {
      return unavailable('the leader of the queue is changing; retry in a moment')
    }

    const scan = await scanMove(app, record, order)
    const meanBodyBytes =
      numbers.messageBytesReady / Math.max(1, numbers.messagesReady + (numbers.messagesDelayed ?? 0))
    const unacked = order.isCopy ? [] : waiting.unacked
    if (scan.isComplete) return ok({ scan, range: { ...scan.taken, unacked }, meanBodyBytes })

    // A copy also takes the unacknowledged messages, which may precede the waiting ones.
    const unscanned =
      Math.max(0, waiting.count - scan.scannedWaiting) + (order.isCopy ? numbers.messagesUnacknowledged : 0)
    const count = Math.min(scan.taken.count + unscanned, countMaxOf(order))
    const first = order.isCopy ? 0 : waiting.first
    return ok({ scan, range: { first, last: waiting.last, count, unacked }, meanBodyBytes })
  },
})

export async function moveEffects(
  context: ActionContext,
  queue: QueueRecord,
  order: MoveOrder,
): Promise<Outcome<FoundEffects>> {
  const { to, select } = order
  // This count is exact for a queue of any length, whereas a scan has a time limit.
  if (to.kind === 'nowhere' && select.kind === 'all') return purgeEffects(context, queue, DELETED)
  const counted = await runOnQueue(context, countMove, queue, order)
  if (!counted.ok) {
    const text = 'the number of messages that the length limit or TTL of a destination drops'
    const unknown = to.kind === 'nowhere' ? [] : [{ object: queueObject(queue), text }]
    return ok(combinedEffects(uncounted(queue), { unknown }))
  }
  return ok(
    combinedEffects(sourceEffects(queue, order, counted.value), await targetEffects(context, queue, to, counted.value)),
  )
}

function sourceEffects(queue: QueueRecord, { to, isCopy }: MoveOrder, { scan, range }: Counted): FoundEffects {
  const object = queueObject(queue)
  const fate: Fate = to.kind === 'nowhere' ? 'lost' : 'moved'
  const effect = { object, fate, count: range.count, unacknowledged: 0, reason: reasonOf(to) }
  const skipped = Object.entries(scan.skipped).filter(([, count]) => count > 0) as [MoveObstacle, number][] // Its keys.
  const scanned = `the first ${messagesText(scan.scanned)}`
  // Without a named queue, a message that was not scanned may go to any queue.
  const hasUnknownTargets = !scan.isComplete && (to.kind === 'exchange' || to.kind === 'origin')
  return {
    messages: isCopy ? [] : [scan.isComplete ? effect : { ...effect, at_most: true }],
    positions: [positionOf(queue, range)],
    unknown: hasUnknownTargets ? [{ object, text: `the destinations after ${scanned} of ${objectText(object)}` }] : [],
    notes: [
      ...(scan.isComplete
        ? []
        : [
            `Only ${scanned} could be checked in time, and ${scan.taken.count.toLocaleString('en-US')} of them are selected.`,
          ]),
      ...(scan.isComplete && range.count === 0 ? ['No message is affected.'] : []),
      ...skipped.map(([reason, count]) => `${messagesText(count)} will be skipped: ${SKIP_REASON_TEXTS[reason]}.`),
      ...unackedNotes(scan.unacknowledged),
    ],
  }
}

function reasonOf(to: MoveDestination): string {
  if (to.kind === 'nowhere') return DELETED
  return `the destination is ${to.kind === 'origin' ? "each message's original queue" : `${to.kind} '${to.name}'`}`
}

async function targetEffects(
  context: ActionContext,
  { vhost }: QueueRecord,
  to: MoveDestination,
  counted: Counted,
): Promise<FoundEffects> {
  const { scan, range, meanBodyBytes } = counted
  const unscanned = range.count - scan.taken.count
  const scanned =
    to.kind === 'queue' && scan.targets.length === 0 ? [{ queue: to.name, messages: 0, bodyBytes: 0 }] : scan.targets
  const targets = scanned.flatMap(({ queue, messages, bodyBytes }) => {
    const record = context.app.metadata.queue(vhost, queue as QueueName) // Only looked up.
    const arrivals = {
      messages: messages + unscanned,
      bodyBytes: bodyBytes + unscanned * meanBodyBytes,
      isExact: scan.isComplete,
    }
    return record === undefined || arrivals.messages === 0 ? [] : [{ record, arrivals }]
  })
  const numbers = await countsOf(context, targets.map(({ record }) => record).filter(mayDrop))
  const lossesIn = (target: QueueRecord, arrivals: Arrivals): FoundEffects => {
    if (!mayDrop(target)) return {}
    const own = numbers.get(target.uid)
    if (own === undefined) return { unknown: [unknownCount(context, target, 'drops')] }
    return combinedEffects(
      overflowEffects(context, target, arrivals, own),
      expiryEffects(context, target, arrivals, own),
    )
  }
  return joinedEffects(
    targets.flatMap(({ record, arrivals }) => [{ notes: arrivalNotes(record, arrivals) }, lossesIn(record, arrivals)]),
  )
}

function mayDrop({ settings: { messagesMax, messageBytesMax, messageTtlMs } }: QueueRecord): boolean {
  return (messagesMax ?? messageBytesMax ?? messageTtlMs) !== undefined
}

function arrivalNotes({ name, settings: { stream } }: QueueRecord, { messages, isExact }: Arrivals): readonly string[] {
  const arrival = `Queue '${name}' will receive ${isExact ? '' : 'up to '}${messagesText(messages)}.`
  const removesOldest = stream?.bytesMax !== undefined
  return removesOldest
    ? [arrival, `Stream '${name}' removes its oldest segments beyond ${stream.bytesMax} bytes.`]
    : [arrival]
}

function overflowEffects(
  context: ActionContext,
  target: QueueRecord,
  arrivals: Arrivals,
  numbers: StatisticsJson,
): FoundEffects {
  const { messagesMax = Infinity, messageBytesMax = Infinity, overflow } = target.settings
  const messages = numbers.messagesReady + (numbers.messagesDelayed ?? 0) + arrivals.messages
  const bodyBytes = numbers.messageBytesReady + arrivals.bodyBytes
  const exceedsBytes = bodyBytes > messageBytesMax
  const byBytes = exceedsBytes ? Math.ceil(((bodyBytes - messageBytesMax) * messages) / bodyBytes) : 0
  const excess = Math.max(0, messages - messagesMax, byBytes)
  if (excess === 0) return {}
  if (overflow !== 'drop-head') {
    const refused = messagesText(Math.min(excess, arrivals.messages))
    return {
      notes: [
        `Queue '${target.name}' will reach its length limit and refuse ${exceedsBytes ? 'about ' : ''}${refused}, which will stay in the source.`,
      ],
    }
  }

  // The number that a limit in bytes drops depends on the size of each message, and consumers make space meanwhile.
  const isExact = arrivals.isExact && !exceedsBytes && numbers.consumers === 0
  const limit = exceedsBytes
    ? `${messageBytesMax.toLocaleString('en-US')} bytes (about ${messagesText(excess)} too many)`
    : messagesText(messagesMax)
  const drop = { count: exceedsBytes ? messages : excess, unacknowledged: 0, reason: `its length limit is ${limit}` }
  return dropped(context, target, isExact ? drop : { ...drop, at_most: true }, {
    ...numbers,
    messageBytesReady: bodyBytes,
  })
}

/** A message's time in the target begins when it arrives there. */
function expiryEffects(
  context: ActionContext,
  target: QueueRecord,
  arrivals: Arrivals,
  numbers: StatisticsJson,
): FoundEffects {
  const { messageTtlMs } = target.settings
  if (messageTtlMs === undefined) return {}
  const reason = `its messages expire unless they are consumed within ${messageTtlMs.toLocaleString('en-US')} ms`
  const drop = { count: arrivals.messages, unacknowledged: 0, at_most: true, reason } as const
  return dropped(context, target, drop, { ...numbers, messageBytesReady: arrivals.bodyBytes })
}

/** The bytes in `numbers` decide whether the target can retain all dropped messages. */
function dropped(context: ActionContext, target: QueueRecord, drop: Drop, numbers: StatisticsJson): FoundEffects {
  return fateOf(
    context,
    { before: target, after: target },
    deadLetterRoute(context.app.metadata, target),
    drop,
    numbers,
  )
}
