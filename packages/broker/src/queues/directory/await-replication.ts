/**
 * A node that stops does not see its queues move, and so cannot forward their messages (hand-on.ts). It waits instead until
 * other nodes have the publishes of its own clients, which may have closed without waiting for a confirm. A node that was
 * declared down waits for the answers too, because it would otherwise save publishes that their leader has just stored.
 * `keepUnreplicated` saves the publishes that a mirror still lacks after the wait.
 */
import type { Timers } from '@warren/kernel'
import type { Streams } from '../../stream-operations.ts'
import type { LocalQueue } from '../leader/local-queue.ts'
import type { ResendBuffers } from '../remote/resend/resend-buffers.ts'

/** A mirror that does not answer leaves the sync set after three seconds. */
const WAIT_MS_MAX = 5_000
const POLL_MS = 5

interface ReplicationDependencies {
  readonly timers: Timers
  readonly resendBuffers: Pick<ResendBuffers, 'awaitsAnswers'>
  readonly streams: Pick<Streams, 'awaitsAnswers'>
}

/** Call when the last client is gone. Calls `done` once, and during the call if no publish is under way. */
export function awaitReplication(
  { timers, resendBuffers, streams }: ReplicationDependencies,
  queues: Iterable<LocalQueue>,
  done: () => void,
): void {
  // The later messages are those of other nodes, which send them again to the next leader.
  let unreplicated = Array.from(queues, (queue) => ({ queue, lastIndex: queue.lastIndex }))

  const poll = (leftMs: number): void => {
    // A queue that has moved meanwhile has left its messages to a resend buffer.
    unreplicated = unreplicated.filter(({ queue, lastIndex }) => queue.mirrors?.isReplicating(lastIndex) === true)
    const isUnderWay = unreplicated.length > 0 || resendBuffers.awaitsAnswers || streams.awaitsAnswers()
    if (isUnderWay && leftMs > 0) timers.after(POLL_MS, () => poll(leftMs - POLL_MS))
    else done()
  }
  poll(WAIT_MS_MAX)
}
