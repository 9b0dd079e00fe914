import type { Metadata, QueueRecord } from '@warren/model'

/** Returns a test for whether any queue dead-letters to a given one, by any route and whatever the routing key. */
export function deadLetterTargets(metadata: Metadata): (queue: QueueRecord) => boolean {
  /** By vhost and exchange. Thousands of queues may be bound to the same exchange. */
  const known = new Map<string, boolean>()
  return (queue) => {
    const { vhost, name, former } = queue
    const targets = metadata.deadLetterTargets(vhost)
    if ([name, ...(former?.names ?? [])].some((each) => targets?.queues.has(each))) return true
    if (targets === undefined || targets.exchanges.size === 0) return false

    return metadata.bindingsTo(queue).some(({ source }) => {
      const key = JSON.stringify([vhost, source])
      const getsDeadLetters =
        known.get(key) ??
        [source, ...metadata.router.exchangesBefore(vhost, source)].some((one) => targets.exchanges.has(one))
      known.set(key, getsDeadLetters)
      return getsDeadLetters
    })
  }
}
