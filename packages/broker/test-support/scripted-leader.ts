/** Stands in for a queue that this node leads, and for its `LocalPublisher`, in tests of other nodes' publishes. */
import type { MessageRef } from '@warren/kernel'
import { type Producer, ProducerTable } from '@warren/queue'
import type { ConfirmParts } from '../src/confirm-parts.ts'
import { contentOf } from './wire-records.ts'

/** A durable queue that has known its producers since epoch 2. `verdict` is its answer to every publish. */
export function scriptedQueue(uid: number, epoch: number) {
  const queue = {
    uid,
    epoch,
    record: { epoch, epochs: [], settings: { overflow: 'drop-head' } },
    holds: (_index: number) => false,
    isDurable: true,
    isClosed: false,
    takesUnfenced: true,
    admission: { failure: { cause: 'maxLength' } },
    notes: { producers: new ProducerTable(2) },
    verdict: { isNacked: false } as { readonly isNacked: boolean } | string,
    /** For each publish, whether its publisher waits for a confirm. */
    confirmWishes: [] as boolean[],
    admit(_message: MessageRef, isConfirmed: boolean) {
      queue.confirmWishes.push(isConfirmed)
      return queue.verdict
    },
  }
  return queue
}

/** Adds the content of each enqueued message to `events`, with `*` if it counts as delivered. */
export function scriptedPublisher(events: string[]) {
  const waiting: (readonly [ConfirmParts, number])[] = []
  /** As in a durable mirrored queue, a publish waits for the log and for the mirrors. */
  const parts = {
    count: 2,
    reportTo: (tracker: ConfirmParts, seqNo: number) => waiting.push([tracker, seqNo], [tracker, seqNo]),
  }
  const publisher = {
    time: { nowMs: 0 },
    lastMessage: undefined as MessageRef | undefined,
    repeat: () => parts,
    produce(_admitted: unknown, producer: Producer, sequence: number, message: MessageRef, wasDelivered: boolean) {
      producer.take(sequence, true)
      events.push(contentOf(message) + (wasDelivered ? '*' : ''))
      publisher.lastMessage = message
      return parts
    },
    publishTo({ admittedCount }: { readonly admittedCount: number }, message: MessageRef) {
      for (let count = 0; count < admittedCount; count += 1) events.push(contentOf(message))
      publisher.lastMessage = message
      return admittedCount === 0 ? { count: 0 } : parts
    },
    /** Reports the oldest `count` waiting parts. */
    report(outcome: 'partDone' | 'partFailed' = 'partDone', count = waiting.length): void {
      for (const [tracker, seqNo] of waiting.splice(0, count)) tracker[outcome](seqNo, { cause: 'leaderChanged' })
    },
  }
  return publisher
}
