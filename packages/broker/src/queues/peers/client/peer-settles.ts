/** What is settled of one peer's queues, and has yet to be written to its lane. */
import type { LogIndex, QueueUid } from '@warren/kernel'
import type { MachineOutcome } from '@warren/queue'
import type { BatchWriter } from '../../wire/batch-writer.ts'
import { OutgoingSettles } from '../../wire/outgoing-settles.ts'

export class PeerSettles {
  readonly #queues = new Map<QueueUid, OutgoingSettles>()
  #unwritten: OutgoingSettles[] = []

  /** Where settlements of a queue's messages are gathered; the same until the queue is forgotten. */
  of(uid: QueueUid): OutgoingSettles {
    let settles = this.#queues.get(uid)
    if (settles === undefined) {
      settles = new OutgoingSettles(uid)
      this.#queues.set(uid, settles)
    }
    return settles
  }

  forget(uid: QueueUid): void {
    this.#queues.delete(uid)
  }

  /** Hot. Whether the queue had nothing to write before. */
  add(settles: OutgoingSettles, index: LogIndex, outcome: MachineOutcome): boolean {
    settles.add(index, outcome)
    if (settles.isListed) return false
    settles.isListed = true
    this.#unwritten.push(settles)
    return true
  }

  /** Each write is a settlement of its own: of what comes back in one, a queue drops what is too much together. */
  write(writer: BatchWriter): void {
    const unwritten = this.#unwritten
    for (let i = 0; i < unwritten.length; i += 1) {
      const settles = unwritten[i] as OutgoingSettles // i < length.
      settles.isListed = false
      settles.write(writer)
    }
    unwritten.length = 0
  }

  /** The session has ended: what was settled in it may not reach the next one. */
  clear(): void {
    for (const settles of this.#unwritten) {
      settles.isListed = false
      settles.clear()
    }
    this.#unwritten = []
  }
}
