/**
 * The differences between RabbitMQ releases that affect a migration. An unparsable version counts as an old release.
 */
import type { Json } from '@warren/model'

/** RabbitMQ 4 has no mirrored queues, and applies a default delivery limit to quorum queues. */
export function isRelease4(version: string): boolean {
  return Number.parseInt(version, 10) >= 4
}

/**
 * According to its release notes, RabbitMQ 4.3 refuses transient non-exclusive queues and older classic queue modes.
 */
export function isStrictRelease(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map((part) => Number.parseInt(part, 10))
  return major > 4 || (major === 4 && minor >= 3)
}

/** Since RabbitMQ 4.3, classic queues and streams have no consumer timeout. */
export function limitsOnlyQuorumConsumers(version: string): boolean {
  return isStrictRelease(version)
}

/** From 4.4 on, a quorum queue can be spread over the values of a node tag. */
export function hasPlacementTags(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map((part) => Number.parseInt(part, 10))
  return major > 4 || (major === 4 && minor >= 4)
}

/** Older releases close a stream protocol connection that sends the command StreamStats. */
export function hasStreamStats(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map((part) => Number.parseInt(part, 10))
  return major > 3 || (major === 3 && minor >= 11)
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
