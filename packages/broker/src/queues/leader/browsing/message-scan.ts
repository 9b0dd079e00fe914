/**
 * Tests every message of a local queue, in any state, a few at a time. Unlike `MessagePeek` it creates no object for a
 * message, does not wake a dormant queue, and pages the contents that it has passed out again.
 */
import type { LogIndex, Position } from '@warren/kernel'
import type { QueueMachine } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { LocalRequest } from '../../../queue-operations.ts'

/** A step takes some tens of microseconds. */
const STEP_MESSAGES = 64

/** The content at `start` is in wire form, and valid only during the call. */
export type ContentTest = (source: Buffer, start: number) => boolean

/** `pagedOut`: call `fetch` before the next step. `gone`: this node no longer leads the queue. */
export type ScanStep = 'more' | 'pagedOut' | 'done' | 'gone'

/** As in `DormantQueue`. */
interface DormantBacklog {
  indexesFrom(from: number, max: number): readonly LogIndex[]
  positionOf(index: LogIndex): Position | undefined
}

/** The queue may fall asleep or wake between two steps. */
interface ScannedQueue {
  readonly dormant: DormantBacklog | undefined
  awake(): { readonly machine: QueueMachine<LocalRequest> }
}

export class MessageScan {
  /** The lowest index that has not been tested. */
  next = 0
  scannedCount = 0
  damagedCount = 0
  readonly #findQueue: () => ScannedQueue | undefined
  readonly #messageLog: MessageLog
  readonly #pass: ReturnType<MessageLog['paging']['singlePass']>
  #awaited = 0 as Position

  constructor(findQueue: () => ScannedQueue | undefined, messageLog: MessageLog) {
    this.#findQueue = findQueue
    this.#messageLog = messageLog
    this.#pass = messageLog.paging.singlePass()
  }

  /** Appends the indexes of the next messages that pass the test to `matches`. */
  step(test: ContentTest, matches: LogIndex[]): ScanStep {
    const queue = this.#findQueue()
    if (queue === undefined) return 'gone'

    const { dormant } = queue
    const stored = dormant === undefined ? queue.awake().machine.stored : undefined
    const indexes =
      stored?.near(this.next, false, STEP_MESSAGES) ?? dormant?.indexesFrom(this.next, STEP_MESSAGES) ?? []
    for (const index of indexes) {
      const position = stored?.find(index) === true ? stored.foundPosition : dormant?.positionOf(index)
      if (position === undefined || this.#messageLog.damage.has(position)) this.damagedCount += 1
      else if (!this.#messageLog.isInMemory(position)) {
        this.#awaited = position
        return 'pagedOut'
      } else if (this.#passes(position, test)) matches.push(index)
      this.next = index + 1
    }
    return indexes.length < STEP_MESSAGES ? 'done' : 'more'
  }

  /** Call in the turn of a step that has returned `pagedOut`. `arrived` is as in `MessageLog.fetch`. */
  fetch(arrived: () => void): void {
    this.#messageLog.fetch(this.#awaited, arrived)
  }

  /** Call at the start of a turn. As in `SinglePass`. */
  pageOutPassed(): void {
    this.#pass.pageOutPassed()
  }

  #passes(position: Position, test: ContentTest): boolean {
    this.#messageLog.locate(position)
    this.#pass.visit(position)
    this.scannedCount += 1
    const { buffer, contentStart } = this.#messageLog.located
    return test(buffer, contentStart)
  }
}
