/**
 * The return of a data directory whose member an empty node has replaced (decision 0076).
 *
 * WIPED-5 The node joins again under its old id, and so replaces its successor on the same conditions. It first records its
 * metadata as a lost history. Salvage then republishes the queues of which it had the only complete replica, also after a
 * crash. For every other queue it is an outdated replica. The Raft log stays:
 * the node catches up like any member that has been down.
 */
import type { Peer } from '@warren/cluster'
import type { NodeName, Result } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { type FormationHost, WaitingLog } from '../formation/form-cluster.ts'
import { retryDelay } from '../formation/retry-delay.ts'

const RETRY_MS = 500
/** After this many attempts the node starts again, because the members may have changed. */
const ATTEMPTS_MAX = 60

export interface ReplacedNode {
  readonly kind: 'replaced'
  readonly members: readonly Peer[]
  /** The node's own last metadata. */
  readonly metadata: Metadata
}

interface ReturnDependencies extends Pick<FormationHost, 'log' | 'clock' | 'timers' | 'onWait'> {
  readonly identity: {
    readonly now: { readonly name: NodeName }
    rememberHistory(left: { metadata: Metadata; partedOf: () => []; wasReplaced: true }): Promise<void>
  }
  readonly membership: { rejoin(through: readonly Peer[], signal: AbortSignal): Promise<Result<void, string>> }
}

/** Resolves when the node is a member again, has used up its attempts, or `signal` is aborted. */
export async function returnToCluster(
  dependencies: ReturnDependencies,
  { members, metadata }: ReplacedNode,
  signal: AbortSignal,
): Promise<void> {
  const { identity, membership, timers, log } = dependencies
  const { name } = identity.now
  log.warn('this node was replaced while it was down: rejoining, and republishing the messages that only it has', {
    node: name,
  })
  await identity.rememberHistory({ metadata, partedOf: () => [], wasReplaced: true })

  const waiting = new WaitingLog(dependencies)
  const others = members.filter((member) => member.name !== name)
  for (let attempt = 0; attempt < ATTEMPTS_MAX && !signal.aborted; attempt += 1) {
    const joined = await membership.rejoin(others, signal)
    if (joined.ok) return
    waiting.say(`the cluster to accept this node again (a reset would delete its messages): ${joined.error}`, [])
    await retryDelay(timers, RETRY_MS, signal)
  }
}
