import type { MetadataService } from '@warren/cluster'
import type { Clock, Timers } from '@warren/kernel'

/** Enough for the other nodes to restart, and for a repeated fetch. A longer restore must not delay the other queues. */
const PROMOTED_WAIT_MS = 3_000
const POLL_MS = 50

/** RESORT-10. Waits briefly for the promoted queues, so that the first clients do not find them down. */
export async function awaitPromotedQueues(
  service: MetadataService,
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
): Promise<void> {
  if (service.isStandby || service.current.sites.promotions === 0) return
  const pause = (): Promise<void> => new Promise((resolve) => timers.after(POLL_MS, resolve))
  const deadlineMs = clock.nowMs() + PROMOTED_WAIT_MS
  for (const { uid } of service.current.queuesNotAlone()) {
    const isPending = (): boolean => service.current.queueByUid(uid)?.restoreCause?.kind === 'promotion'
    while (isPending() && clock.nowMs() < deadlineMs) await pause()
  }
}
