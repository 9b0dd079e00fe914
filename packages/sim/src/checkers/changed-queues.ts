import { livesAlone, type Metadata, type MetadataEvent, type QueueRecord } from '@warren/model'

/**
 * The queues that an event creates or changes, including the unmirrored queues of a node that starts or stops.
 * `metadata` is the state after the event.
 */
export function changedQueues(event: MetadataEvent, metadata: Metadata): readonly QueueRecord[] {
  switch (event.kind) {
    case 'queueDeclared':
    case 'queueChanged':
      return [event.queue]
    case 'nodeUp':
    case 'nodeDown':
      return Array.from(metadata.queues()).filter((queue) => queue.leader === event.member.id && livesAlone(queue))
    default:
      return []
  }
}
