/**
 * Reads a queue's paged-out messages from disk when consumers reach them, and reads ahead. A request that inspects the
 * queue meanwhile waits for the first message, because consumers would otherwise have received it already.
 */
import type { QueueMachine } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { LocalRequest } from '../../../queue-operations.ts'

export class ContentFetcher {
  readonly #machine: QueueMachine<LocalRequest>
  readonly #messageLog: MessageLog
  /** Schedules the queue's pump after a read. */
  readonly #scheduleFlush: () => void
  #isFetching = false
  #isFetchingForSelector = false
  #waiting: (() => void)[] = []
  /** The number of callers that wait for the first message, or have yet to be called now that it has been read. */
  waitingCount = 0
  /** The next read-ahead starts when this many messages have been delivered. */
  #aheadAt = 1

  constructor(machine: QueueMachine<LocalRequest>, messageLog: MessageLog, scheduleFlush: () => void) {
    this.#machine = machine
    this.#messageLog = messageLog
    this.#scheduleFlush = scheduleFlush
  }

  /** Whether consumers have credit for a message that is paged out. */
  get isBehind(): boolean {
    return this.#machine.canPump && this.#machine.isFirstPagedOut
  }

  /** Starts the reads that are due after the queue has delivered what it can. */
  pumped(): void {
    if (!this.#messageLog.hasPagedOut) return
    const { canPump, counts, readyBytes, readyCount } = this.#machine
    if (canPump && this.#machine.isFirstPagedOut) this.#fetch()
    this.#fetchForSelector()
    const handedOut = counts.delivered + counts.got
    if (readyCount === 0) return
    if (handedOut < this.#aheadAt) return
    const { stored } = this.#machine
    const { paging } = this.#messageLog
    const readsBefore = paging.readCount
    const step = paging.fetchAhead(this, readyBytes / readyCount, (offset) => stored.positionAhead(offset))
    this.#machine.counts.diskReads += paging.readCount - readsBefore
    this.#aheadAt = handedOut + step
  }

  /** Calls `act` once the first message is in memory, or is no longer needed. */
  whenInMemory(act: () => void): void {
    this.#waiting.push(act)
    this.waitingCount += 1
    this.#fetch()
  }

  /** Calls all waiters. */
  close(): void {
    const waiting = this.#waiting
    this.#waiting = []
    for (const act of waiting) {
      this.waitingCount -= 1
      act()
    }
  }

  #fetch(): void {
    if (this.#isFetching) return
    this.#isFetching = true
    const { paging } = this.#messageLog
    const readsBefore = paging.readCount
    this.#messageLog.fetch(this.#machine.stored.nextPosition, this.#arrived)
    this.#machine.counts.diskReads += paging.readCount - readsBefore
  }

  /** A selector may have reached any message of the queue. */
  #fetchForSelector(): void {
    const position = this.#machine.selective?.pagedOutPosition
    if (position === undefined || this.#isFetchingForSelector) return
    this.#isFetchingForSelector = true
    const { paging } = this.#messageLog
    const readsBefore = paging.readCount
    this.#messageLog.fetch(position, () => {
      this.#isFetchingForSelector = false
      this.#scheduleFlush()
    })
    this.#machine.counts.diskReads += paging.readCount - readsBefore
  }

  readonly #arrived = (): void => {
    this.#isFetching = false
    this.#scheduleFlush()
    this.close()
  }
}
