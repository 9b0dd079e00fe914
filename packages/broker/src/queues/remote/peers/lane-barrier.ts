/**
 * Waits until other nodes have handled the records that this node has produced for them, so that a client's orderly
 * close can be answered after its publishes and settlements have reached their queues.
 *
 * BARRIER-1 A barrier follows all earlier records for its node: the settlements, the open batches of streams, and the
 * publishes that a resend buffer holds back for a congested lane. The peer answers in order, and does not wait for a disk.
 * BARRIER-2 A node without a session is not awaited, and a stalled one only for `BARRIER_MS_MAX`. The records stay where
 * they are, so the end of the wait discards nothing.
 */
import type { NodeId, Timers } from '@warren/kernel'
import type { Turn } from '../../../turn.ts'
import { Wait } from '../../../wait.ts'
import type { PeerConnection } from './peer-connection.ts'

/** RabbitMQ's Java client gives up on a channel's close after twice this time. */
export const BARRIER_MS_MAX = 5_000

interface BarrierDependencies {
  readonly turn: Pick<Turn, 'queueDirty'>
  readonly timers: Timers
  readonly links: { openLane(node: NodeId): PeerConnection | undefined }
  readonly resendBuffers: { afterPublishesTo(node: NodeId, action: () => void): void }
}

/** Calls `done` once, and during the call if none of the nodes has a session. */
export function awaitLanes(dependencies: BarrierDependencies, nodes: readonly NodeId[], done: () => void): void {
  const { turn, timers, links, resendBuffers } = dependencies
  const peers = nodes.flatMap((node) => links.openLane(node) ?? [])
  if (peers.length === 0) {
    done()
    return
  }

  const deadline = timers.after(BARRIER_MS_MAX, () => wait.end('timedOut'))
  const wait = new Wait<() => void, 'fulfilled' | 'timedOut'>(done, {
    fulfilled: (respond) => {
      deadline.cancel()
      respond()
    },
    timedOut: (respond) => respond(),
  })

  let unansweredCount = peers.length
  const answered = (): void => {
    unansweredCount -= 1
    if (unansweredCount === 0) wait.end('fulfilled')
  }
  const sendBarriers = (): void => {
    for (const { lane, client } of peers) resendBuffers.afterPublishesTo(lane.peer, () => client.barrier(answered))
  }
  // BARRIER-1. The streams have asked for the end of the turn earlier, so they send their open batches first.
  turn.queueDirty({ isFlushScheduled: false, flush: sendBarriers })
}
