/**
 * BACKFILL-2 Only one node at a time republishes to a queue with a limit or to a stream, so that two nodes do not count on
 * the same free space, nor send the same messages at once. The queue's leader grants the lock.
 */
import { answerPeers, askPeer, jsonObject, type MetadataAccess, type RequestType } from '@warren/cluster'
import { type Clock, type NodeId, ok, type QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { isCount } from './runs.ts'

/** A holder that has failed blocks the others for this long. A publish without a leader fails within half of it. */
const LOCK_MS = 30_000

export const NOT_LOCKED = 'another node is republishing to the queue, or its leader does not answer'

interface LockQuestion {
  readonly uid: QueueUid
  readonly isRelease: boolean
}

const LOCK_REQUEST: RequestType<LockQuestion, { readonly isGranted: boolean }> = {
  name: 'republish-lock',
  question: jsonObject(({ uid }) => isCount(uid)),
  answer: jsonObject(({ isGranted }) => typeof isGranted === 'boolean'),
  timeoutMs: 5_000,
}

interface Dependencies {
  readonly metadata: Pick<MetadataAccess, 'current' | 'request' | 'handle'>
  readonly clock: Clock
}

export class RepublishLocks {
  readonly #dependencies: Dependencies
  readonly #holders = new Map<QueueUid, { readonly node: NodeId; readonly untilMs: number }>()

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies
  }

  serve(): void {
    answerPeers(this.#dependencies.metadata, LOCK_REQUEST, (question, respond, from) => {
      respond(ok({ isGranted: this.#grant(question, from) }))
    })
  }

  /** Takes or renews the lock. */
  take(queue: QueueRecord): Promise<boolean> {
    return this.#ask(queue, false)
  }

  async release(queue: QueueRecord): Promise<void> {
    await this.#ask(queue, true)
  }

  /**
   * Returns the result of `act`, or the reason why it was not called. With `isContinued`, the lock stays for the caller's
   * next call, unless `act` fails or returns a reason itself.
   */
  async whileHeld<Value>(
    queue: QueueRecord,
    act: () => Promise<Value | string>,
    isContinued = false,
  ): Promise<Value | string> {
    if (!(await this.take(queue))) return NOT_LOCKED
    let isKept = false
    try {
      const value = await act()
      isKept = isContinued && typeof value !== 'string'
      return value
    } finally {
      if (!isKept) await this.release(queue)
    }
  }

  #ask({ uid, leader }: QueueRecord, isRelease: boolean): Promise<boolean> {
    const { metadata } = this.#dependencies
    return new Promise((resolve) => {
      askPeer(metadata, leader, LOCK_REQUEST, { uid, isRelease }, (answer) =>
        resolve(answer.ok && answer.value.isGranted),
      )
    })
  }

  #grant({ uid, isRelease }: LockQuestion, node: NodeId): boolean {
    const nowMs = this.#dependencies.clock.nowMs()
    for (const [locked, { untilMs }] of this.#holders) if (untilMs <= nowMs) this.#holders.delete(locked)
    if ((this.#holders.get(uid)?.node ?? node) !== node) return false

    if (isRelease) this.#holders.delete(uid)
    else this.#holders.set(uid, { node, untilMs: nowMs + LOCK_MS })
    return true
  }
}
