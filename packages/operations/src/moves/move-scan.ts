/** Counts the messages that a move would take, on the leader of their queue, and changes nothing. */
import { type MessageRange, type PeekedMessage, TargetSelectors } from '@warren/broker'
import { contentBodyBytes } from '@warren/codec'
import type { LogIndex } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { TimedSlices } from '../node/activity.ts'
import type { MoveObstacle } from '../node/jobs.ts'
import type { AppControl } from '../node/node-control.ts'
import { EMPTY_RANGE } from '../registry/counted-range.ts'
import { countMaxOf, planOf, selectedIndexes } from './move-job.ts'
import type { MoveForecast, MoveOrder } from './move-order.ts'

/** The time limit of a scan. */
const SCAN_MS = 1_000

export type MoveScan = {
  readonly targets: readonly { readonly queue: string; readonly messages: number; readonly bodyBytes: number }[]
  /** From the first to the last of the scanned messages that would be taken. */
  readonly taken: MessageRange
  /** The messages without a destination, by reason. */
  readonly skipped: MoveForecast['skipped']
  /** The selected messages that stay, because a consumer holds them. */
  readonly unacknowledged: number
  readonly scanned: number
  /** The scanned messages that are ready or delayed, selected or not. */
  readonly scannedWaiting: number
  /** False if the time limit ended the scan. */
  readonly isComplete: boolean
}

export async function scanMove(app: AppControl, record: QueueRecord, order: MoveOrder): Promise<MoveScan> {
  const endMs = performance.now() + SCAN_MS
  const slices = new TimedSlices()
  const selectors = new TargetSelectors()
  const targets = new Map<string, { queue: string; messages: number; bodyBytes: number }>()
  const skipped: { [reason in MoveObstacle]?: number } = { no_origin: 0, gone: 0, unroutable: 0, refused: 0 }
  const taken = { first: Number.POSITIVE_INFINITY, last: 0, count: 0 }
  const counts = { unacknowledged: 0, scanned: 0, scannedWaiting: 0 }

  const count = (message: PeekedMessage): void => {
    const isWaiting = message.state === 'ready' || message.state === 'delayed'
    if (isWaiting) counts.scannedWaiting += 1
    const plan = planOf(app.metadata, selectors, record, order, message)
    if (plan === 'not_matched') return
    if (!isWaiting && !order.isCopy) {
      if (message.state === 'unacked') counts.unacknowledged += 1
      return
    }
    if (typeof plan === 'string') {
      skipped[plan] = (skipped[plan] ?? 0) + 1
      return
    }

    taken.first = Math.min(taken.first, message.index)
    taken.last = Math.max(taken.last, message.index)
    taken.count += 1
    for (const { name } of plan.queues) {
      const target = targets.get(name) ?? { queue: name, messages: 0, bodyBytes: 0 }
      target.messages += 1
      target.bodyBytes += contentBodyBytes(message.source, message.contentStart)
      targets.set(name, target)
    }
  }

  let isComplete = true
  for await (const index of selectedIndexes(app, record, order)) {
    if (taken.count >= countMaxOf(order)) break
    isComplete = performance.now() <= endMs
    if (!isComplete) break
    await visit(app, record, index, count)
    counts.scanned += 1
    if (slices.isUsedUp) await slices.next()
  }
  return {
    targets: [...targets.values()],
    taken: taken.count === 0 ? EMPTY_RANGE : taken,
    skipped,
    ...counts,
    isComplete,
  }
}

/** The message is valid only during the call of `take`, which is omitted for a message that is gone. */
function visit(
  app: AppControl,
  { uid }: QueueRecord,
  index: LogIndex,
  take: (message: PeekedMessage) => void,
): Promise<void> {
  return new Promise((resolve) => {
    const peek = app.messages(uid)
    if (peek === undefined) resolve()
    peek?.read(index, (message) => {
      if (message !== undefined) take(message)
      resolve()
    })
  })
}

/** The response to `dry_run` in the body of a request: the counts by destination. */
export async function forecastMove(app: AppControl, record: QueueRecord, order: MoveOrder): Promise<MoveForecast> {
  const { targets, taken, skipped, scanned, isComplete } = await scanMove(app, record, order)
  return {
    targets: targets.map(({ queue, messages }) => ({ queue, messages })),
    ...(order.to.kind === 'nowhere' ? { deleted: taken.count } : {}),
    skipped,
    scanned,
    end: isComplete,
  }
}
