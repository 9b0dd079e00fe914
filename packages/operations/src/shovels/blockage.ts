/** Why a shovel or federation link that is connected cannot deliver. */
import type { FederationLinkStatus, ShovelStatus } from '@warren/shovel'

export interface Blockage {
  readonly state: 'blocked' | 'nacked'
  readonly reason: string
  /** In milliseconds since 1970; null if unknown. */
  readonly sinceMs: number | null
}

export function shovelBlockage({
  isBlocked,
  nackedSinceMs,
}: Pick<ShovelStatus, 'isBlocked' | 'nackedSinceMs'>): Blockage | undefined {
  if (isBlocked) return { state: 'blocked', reason: 'the destination has a memory or disk alarm', sinceMs: null }
  if (nackedSinceMs === null) return undefined
  const reason = 'the destination nacks every message, because a queue is full or unavailable'
  return { state: 'nacked', reason, sinceMs: nackedSinceMs }
}

export function linkBlockage({ traffic }: FederationLinkStatus): Blockage | undefined {
  return traffic && shovelBlockage(traffic)
}
