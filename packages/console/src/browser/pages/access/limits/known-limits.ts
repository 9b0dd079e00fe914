/** What can be limited of vhosts and users, in words. */
import { parseBytes } from '../../../parts/form/argument-values.ts'
import { bytesText, countText, UNKNOWN } from '../../../text/amounts.ts'

export type OwnerKind = 'vhost' | 'user'

/** Of one vhost or user, as `/limits/vhosts` and `/limits/users` tell it. */
export interface LimitUsage {
  readonly vhost?: string
  readonly user?: string
  readonly limits: Readonly<Record<string, number>>
  readonly used: Readonly<Record<string, number>>
}

export interface KnownLimit {
  readonly name: string
  readonly title: string
  readonly help: string
  readonly of: readonly OwnerKind[]
  readonly isBytes?: boolean
}

const BOTH = ['vhost', 'user'] as const

export const LIMITS: readonly KnownLimit[] = [
  { name: 'max-connections', title: 'Connections', help: 'more are refused', of: BOTH },
  { name: 'max-queues', title: 'Queues', help: 'more are refused', of: ['vhost'] },
  { name: 'max-channels', title: 'Channels', help: 'more are refused', of: ['user'] },
  {
    name: 'max-messages-per-second',
    title: 'Messages per second',
    of: BOTH,
    help: 'of all publishers together: who is faster has to wait',
  },
  {
    name: 'max-bytes-per-second',
    title: 'Bytes per second',
    of: BOTH,
    isBytes: true,
    help: 'of all publishers together: who is faster has to wait',
  },
  {
    name: 'max-length-bytes',
    title: 'Stored bytes',
    of: BOTH,
    isBytes: true,
    help: 'of messages in all queues of a vhost, or in those that a user has declared: then publishes are refused',
  },
]

/** `12 of 100`; only the number where there is no limit. */
export function usageText({ name, isBytes }: KnownLimit, { limits, used }: LimitUsage): string {
  const text = isBytes === true ? bytesText : countText
  const count = used[name] === undefined ? UNKNOWN : text(used[name])
  const limit = limitIn(limits, name)
  return limit === undefined ? count : `${count} of ${text(limit)}`
}

/** A negative limit is none. */
export function limitIn(limits: LimitUsage['limits'], name: string): number | undefined {
  const limit = limits[name]
  return limit === undefined || limit < 0 ? undefined : limit
}

/** From 0 to 1, or beyond; 0 where there is no limit. */
export function fullness({ name }: KnownLimit, { limits, used }: LimitUsage): number {
  const limit = limitIn(limits, name)
  return limit === undefined ? 0 : (used[name] ?? 0) / Math.max(1, limit)
}

/** What people type: `64 MiB` is a number of bytes. Undefined when it is no limit. */
export function parseLimit({ isBytes }: KnownLimit, text: string): number | undefined {
  if (isBytes === true) return parseBytes(text)
  return /^\d{1,15}$/.test(text.trim()) ? Number(text) : undefined
}
