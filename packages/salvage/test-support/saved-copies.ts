import type { Epoch, NodeId, QueueUid } from '@warren/kernel'
import type { SavedCopy } from '../src/copies/saved-copy.ts'

/** A kept copy of the messages 1 to 3 of a queue that the node `leader` has led. */
export function savedCopy(node: string, fields: Partial<SavedCopy> = {}): SavedCopy {
  return {
    id: 'file',
    node: node as NodeId,
    kind: 'queue',
    vhost: '/',
    queue: 'q',
    uid: 9 as QueueUid,
    lineage: 4,
    lost: { leader: 'leader' as NodeId, epoch: 1 as Epoch, epochs: [] },
    mayHaveMore: undefined,
    contents: { 0: [[1, 3]] },
    messages: 3,
    bytes: 30,
    published: 0,
    isStarted: false,
    isDamaged: false,
    state: 'kept',
    reason: '',
    decision: undefined,
    isResolved: false,
    ...fields,
  }
}
