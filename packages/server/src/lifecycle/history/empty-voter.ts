/** Finds out whether the voter for which a start is waiting has come back with an empty disk (MAJORITY-5). */

import type { MetadataService } from '@warren/cluster'
import type { NodeName, Timers } from '@warren/kernel'
import type { PeerState } from '../formation/formation-rules.ts'
import { retryDelay } from '../formation/retry-delay.ts'

/** Longer than an election, which may still succeed. */
const PROBE_MS = 3_000

interface Dependencies {
  readonly runner: { readonly state: object }
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  readonly timers: Timers
}

interface Start {
  readonly service: MetadataService | undefined
  readonly stopAsked: AbortController
}

/** Resolves when the start has ended. */
export async function watchForEmptyVoter({ runner, probePeer, timers }: Dependencies, start: Start): Promise<void> {
  const { signal } = start.stopAsked
  const isWaiting = (): boolean => runner.state === start && !signal.aborted
  while (isWaiting()) {
    await retryDelay(timers, PROBE_MS, signal)
    const voter = isWaiting() ? start.service?.majority.awaitedVoter() : undefined
    if (voter === undefined) continue

    const answer = await probePeer(`${voter.name}:${voter.clusterPort}` as NodeName)
    if (isWaiting()) start.service?.majority.voterProbed(voter, answer)
  }
}
