/** Finds the scheduled messages of a delayed-message exchange by the name of the exchange. */
import { fail, ok, type Result } from '@warren/kernel'
import { delayQueueName, type ExchangeRecord, type Metadata, type QueueRecord } from '@warren/model'

/** The internal queue that holds the messages until they are due. The error is a text for the operator. */
export function scheduleQueue(metadata: Metadata, { vhost, name, type }: ExchangeRecord): Result<QueueRecord, string> {
  const queue = type === 'x-delayed-message' ? metadata.queue(vhost, delayQueueName(name)) : undefined
  return queue === undefined
    ? fail(`exchange '${name}' in vhost '${vhost}' is not a delayed-message exchange`)
    : ok(queue)
}
