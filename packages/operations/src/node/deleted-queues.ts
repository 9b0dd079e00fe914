/** Names the queues that a command deletes in bulk or as a side effect, so that an operator can tell what was lost. */
import type { Log } from '@warren/kernel'
import { isMqttQueue, type MetadataEvent, MQTT_NODE_PREFIX, type QueueRecord, roleOf } from '@warren/model'

export type DeletedQueue = Pick<QueueRecord, 'vhost' | 'name'>

/** `log_tail` truncates a line at 4,096 characters. */
const NAMES_LENGTH_MAX = 3000

export function deletedQueueText({ vhost, name }: DeletedQueue): string {
  return `deleted queue '${name}' in vhost '${vhost}'`
}

/** Names every queue, in as many lines as that takes. */
export function logDeletedQueues(log: Log | undefined, cause: string, deleted: readonly DeletedQueue[]): void {
  for (const [vhost, inVhost] of Map.groupBy(deleted, (queue) => queue.vhost)) {
    let queues: string[] = []
    let length = 0
    for (const [at, { name }] of inVhost.entries()) {
      queues.push(name)
      length += name.length + 3
      if (length < NAMES_LENGTH_MAX && at < inVhost.length - 1) continue
      log?.warn('queues deleted with their messages', { cause, vhost, queues })
      queues = []
      length = 0
    }
  }
}

/** Logs the queues that one metadata change has deleted, except those that it named and those of a client connection. */
export function logDeletionEvents(log: Log, events: readonly MetadataEvent[]): void {
  const deleted: (DeletedQueue & { readonly cause: string })[] = []
  for (const event of events) {
    if (event.kind === 'vhostDeleted') {
      for (const name of event.queues) deleted.push({ vhost: event.vhost.name, name, cause: 'vhost deleted' })
    } else if (event.kind === 'queueDeleted') {
      const cause = causeOf(event)
      if (cause !== undefined) deleted.push({ vhost: event.queue.vhost, name: event.queue.name, cause })
    }
  }
  if (deleted.length === 0) return // The common case.
  for (const [cause, queues] of Map.groupBy(deleted, (queue) => queue.cause)) logDeletedQueues(log, cause, queues)
}

function causeOf({ queue, reason }: Extract<MetadataEvent, { kind: 'queueDeleted' }>): string | undefined {
  if (isTiedToClients(queue)) return undefined
  if (reason === 'memberRemoved') return 'their node was removed from the cluster'
  if (reason === 'nodeDown') return 'they were not durable, and their node stopped'
  const isSideEffect = roleOf(queue.name).isInternal && !isMqttQueue(queue.name)
  return isSideEffect ? 'internal queue of an exchange or queue deleted' : undefined
}

export function isTiedToClients({ exclusiveOwner, name }: QueueRecord): boolean {
  return exclusiveOwner !== undefined || name.startsWith(MQTT_NODE_PREFIX)
}
