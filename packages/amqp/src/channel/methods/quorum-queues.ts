/** What clients cannot do with quorum queues, though with others (RabbitMQ 3.10's codes and texts). */
import type { QueueHandle } from '@warren/broker'
import { AmqpError, type QueueDelete, ReplyCode } from '@warren/codec'
import { entityText, QUEUE_TYPES, type QueueType } from '@warren/model'

/** `globalPrefetch` is the limit of the whole channel, 0 for none. */
export function checkQuorumConsumer(queue: QueueHandle, globalPrefetch: number): void {
  if (!allowed(queue).globalPrefetch && globalPrefetch > 0)
    throw new AmqpError(ReplyCode.notImplemented, `${textOf(queue)} does not support global qos`)
}

export function checkQuorumDeletion(queue: QueueHandle, { ifUnused, ifEmpty }: QueueDelete): void {
  if (allowed(queue).conditionalDelete || !(ifUnused || ifEmpty)) return
  const flag = ifUnused ? 'if-unused' : 'if-empty'
  const why = `queue.delete operations with ${flag} flag set are not supported by ${queue.record.settings.type} queues`
  throw new AmqpError(ReplyCode.notImplemented, `cannot delete ${textOf(queue)}. ${why}`)
}

export function allowed({ record }: QueueHandle): (typeof QUEUE_TYPES)[QueueType]['allows'] {
  return QUEUE_TYPES[record.settings.type].allows
}

function textOf({ record: { name, vhost } }: QueueHandle): string {
  return entityText({ entity: 'queue', name, vhost })
}
