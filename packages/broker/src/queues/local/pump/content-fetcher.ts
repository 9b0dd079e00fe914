/**
 * Contents of a queue that are only on disk: brought back when consumers get there, the next ones ahead of them. Whoever looks at the queue
 * meanwhile waits for the first of them, for its consumers would have it by now.
 */
import type { QueueMachine } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { LocalRequest } from '../../../queue-operations.ts'

export class ContentFetcher {
  readonly #machine: QueueMachine<LocalRequest>
  readonly #messageLog: MessageLog
  /** The queue is to be pumped: more of it is here. */
  readonly #mark: () => void
  #isFetching = false
  #waiting: (() => void)[] = []
  /** Who waits until the first message is here, or has yet to look at it now that it is. */
  waitingCount = 0
  /** Reads from disk that the queue has started. */
  diskReads = 0
  /** The next ones are to be asked for when so many have been handed out. */
  #aheadAt = 1

  constructor(machine: QueueMachine<LocalRequest>, messageLog: MessageLog, mark: () => void) {
    this.#machine = machine
    this.#messageLog = messageLog
    this.#mark = mark
  }

  /** Consumers would take what is not here. */
  get isBehind(): boolean {
    return this.#machine.canPump && this.#machine.isFirstPagedOut
  }

  /** All has been handed out that is here. */
  pumped(): void {
    if (!this.#messageLog.hasPagedOut) return
    const { canPump, counts, readyBytes, readyCount } = this.#machine
    if (canPump && this.#machine.isFirstPagedOut) this.#fetch()
    const handedOut = counts.delivered + counts.got
    if (readyCount === 0) return
    if (handedOut < this.#aheadAt) return
    const { held } = this.#machine
    const { paging } = this.#messageLog
    const readsBefore = paging.readCount
    const step = paging.fetchAhead(this, readyBytes / readyCount, (places) => held.positionAhead(places))
    this.diskReads += paging.readCount - readsBefore
    this.#aheadAt = handedOut + step
  }

  /** `act` when the first message is here, or is not needed any more. */
  whenHere(act: () => void): void {
    this.#waiting.push(act)
    this.waitingCount += 1
    this.#fetch()
  }

  /** Nothing is handed out any more: nobody need wait. */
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
    this.#messageLog.fetch(this.#machine.held.nextPosition, this.#arrived)
    this.diskReads += paging.readCount - readsBefore
  }

  readonly #arrived = (): void => {
    this.#isFetching = false
    this.#mark()
    this.close()
  }
}
