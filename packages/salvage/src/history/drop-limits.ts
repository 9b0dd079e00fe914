/**
 * The limits by which a queue or stream drops messages. The losing side of a partition confirmed its messages under its
 * own limits, so they are not exposed to stricter ones: they wait in their files instead (decision 0013).
 */
import { droppingExpiryMs, type QueueSettings } from '@warren/model'

/** By the name of the policy key. An absent limit is unlimited. */
export type DropLimits = { readonly [Key in (typeof DROP_LIMIT_KEYS)[number]]?: number | undefined }

export const DROP_LIMIT_KEYS = [
  'max-length',
  'max-length-bytes',
  'message-ttl',
  'expires',
  'delivery-limit',
  'max-age',
] as const

/** A length limit that rejects publishes drops nothing, because salvage retries them. */
export function dropLimitsOf(settings: QueueSettings): DropLimits {
  const { stream, overflow, messagesMax, messageBytesMax, messageTtlMs, deliveryLimit } = settings
  if (stream !== undefined) return { 'max-length-bytes': stream.bytesMax, 'max-age': stream.ageMsMax }
  const lengths = overflow === 'drop-head' ? { 'max-length': messagesMax, 'max-length-bytes': messageBytesMax } : {}
  return {
    ...lengths,
    'message-ttl': messageTtlMs,
    expires: droppingExpiryMs(settings),
    'delivery-limit': deliveryLimit,
  }
}

/** The limits of `own` for a queue that must hold the messages of all these queues. */
export function withSummedLengths(own: DropLimits | undefined, all: readonly DropLimits[]): DropLimits {
  const sum = (key: keyof DropLimits): number | undefined => {
    const total = all.reduce((before, limits) => before + (limits[key] ?? Number.POSITIVE_INFINITY), 0)
    return Number.isFinite(total) ? total : undefined
  }
  return { ...own, 'max-length': sum('max-length'), 'max-length-bytes': sum('max-length-bytes') }
}

/** Returns the reason to keep the messages out of a queue with these settings, if there is one. */
export function stricterLimit(lost: DropLimits | undefined, settings: QueueSettings): string | undefined {
  if (lost === undefined) return undefined
  const limits = dropLimitsOf(settings)
  const key = DROP_LIMIT_KEYS.find(
    (each) => (limits[each] ?? Number.POSITIVE_INFINITY) < (lost[each] ?? Number.POSITIVE_INFINITY),
  )
  return key && `${key} is ${limits[key]}, but was ${lost[key] ?? 'not set'} on the losing side: raise or remove it`
}
