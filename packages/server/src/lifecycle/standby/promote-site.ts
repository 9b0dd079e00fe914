/**
 * Carries out an operator's request to promote the standby site (decision 0069). The node's application restarts during
 * a promotion, so the request is repeated with each metadata service until the node runs as a primary node.
 */
import type { MetadataService, PromotionRequest, PromotionResult } from '@warren/cluster'
import { type Clock, fail, type Timers } from '@warren/kernel'

/** Longer than a node waits for an earlier promotion to take effect (`FOLLOW_WAIT_MS` in site-promotion.ts). */
export const PROMOTION_TIMEOUT_MS = 45_000
const RETRY_MS = 200

/** The properties are read again for each attempt. */
interface PromotedNode {
  /** The metadata service of the application, while it starts or runs. */
  readonly service: MetadataService | undefined
  readonly isRunning: boolean
}

/** Resolves within `PROMOTION_TIMEOUT_MS` and one attempt. `promoted` usually means that this node serves clients. */
export async function promoteSite(
  node: PromotedNode,
  request: PromotionRequest,
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
): Promise<PromotionResult> {
  const deadlineMs = clock.nowMs() + PROMOTION_TIMEOUT_MS
  const pause = () => new Promise<void>((resolve) => timers.after(RETRY_MS, resolve))
  let begun: PromotionResult | undefined
  let last: PromotionResult = fail({ kind: 'unavailable', text: 'the application is not running' })

  for (; clock.nowMs() < deadlineMs; await pause()) {
    const { service } = node
    if (service === undefined) continue
    const result = await new Promise<PromotionResult>((resolve) => service.promoteSite(request, resolve))
    const kind = result.ok ? result.value.kind : result.error.kind

    if (kind === 'promoted') {
      begun = result // The request is repeated, because the starter may crash before it has synced the promotion.
    } else if (kind === 'alreadyPromoted' && !request.isDryRun) {
      last = begun ?? result
      if (runsAsPrimary(node)) return last
    } else if (kind === 'unavailable' || begun !== undefined) {
      if (!last.ok) last = result
    } else return result
  }
  return last
}

function runsAsPrimary({ service, isRunning }: PromotedNode): boolean {
  if (service === undefined || !isRunning) return false
  const { self, isPaused } = service.status()
  return !isPaused && service.current.member(self)?.running === true
}
