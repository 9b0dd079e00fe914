/** NODE-GROUP-2 also holds when the cluster restarts the applications of a group, as after a promotion or a partition. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Config } from '@warren/config'
import { additionalNodeNumber } from '@warren/kernel'
import { type MemberRecord, nodeGroupOf } from '@warren/model'
import type { AppControl } from '@warren/operations'

/** One stalled process must not keep the others from serving for good. The health checks report it. */
const WAIT_MS = 60_000
const POLL_MS = 50

/** Resolves when the configured nodes of this node's group run. Rejects if `signal` is aborted. */
export async function awaitGroup(app: AppControl, config: Config, signal: AbortSignal): Promise<void> {
  const isMissing = (member: MemberRecord): boolean =>
    !member.running &&
    nodeGroupOf(member) === (config.firstNode ?? config.nodeName) &&
    (member.firstNode === undefined || additionalNodeNumber(member.name) <= config.nodesPerMachine)
  const deadlineMs = performance.now() + WAIT_MS
  while ([...app.metadata.members()].some(isMissing) && performance.now() < deadlineMs)
    await sleep(POLL_MS, undefined, { signal })
}
