/** Where releases of RabbitMQ differ, for a migration. A version that is none counts as an old one. */
import type { Json } from '@warren/model'

/** It has no mirrored queues, and limits the deliveries of quorum queues by itself. */
export function isRelease4(version: string): boolean {
  return Number.parseInt(version, 10) >= 4
}

/** Since 4.3 it refuses queues that are neither durable nor exclusive, and older forms of classic queues (its release notes). */
export function isStrictRelease(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map((part) => Number.parseInt(part, 10))
  return major > 4 || (major === 4 && minor >= 3)
}

/** Whether RabbitMQ refuses an argument that Warren accepts for this type of queue. */
export function isRefusedArgument(version: string, queueType: string, [name, value]: readonly [string, Json]): boolean {
  const isStrict = isStrictRelease(version)
  if (queueType !== 'classic') return false
  if (name === 'x-delivery-limit') return true
  if (name === 'x-queue-leader-locator') return !isRelease4(version)
  if (name.startsWith('x-delayed-retry-') || name === 'x-consumer-timeout') return isStrict
  return isStrict && (name === 'x-queue-mode' || (name === 'x-queue-version' && value === 1))
}
