/** Replicas that an operator adds to quorum queues, and takes out of them. */

import { change, type Decision, keep, refuse } from '../state/decision.ts'
import { homeNodeDown } from '../decision/refusal.ts'
import { needsMajority } from '../schema/queue-types.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { MetadataState } from '../state/state.ts'
import { place, promote, without } from '../state/placement.ts'
import type { AddReplica, RemoveReplica } from './replica-command.ts'

export function decideAddReplica(state: MetadataState, { uid, node }: AddReplica): Decision {
  const queue = quorumQueue(state, uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  if (queue.leader === node || queue.mirrors.includes(node)) return keep()
  if (!state.isRunning(node)) return refuse({ kind: 'nodeNotRunning', node: state.nodeName(node) })
  if (queue.state === 'down') return refuse(homeNodeDown(state, queue))
  return change((target) => {
    target.replaceQueue({ ...queue, mirrors: [...queue.mirrors, state.sharedId(node)], mirrorsChangedAt: target.index })
  })
}

/** One that has no replica is as good as taken out (RabbitMQ). */
export function decideRemoveReplica(state: MetadataState, { uid, node }: RemoveReplica): Decision {
  const queue = quorumQueue(state, uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  const { leader, mirrors, name, vhost } = queue
  if (leader !== node && !mirrors.includes(node)) return keep()
  if (mirrors.length === 0) return refuse({ kind: 'lastReplica', node: state.nodeName(node), queue: name, vhost })
  if (queue.state === 'down') return refuse(homeNodeDown(state, queue))
  const successor = queue.syncSet.find((member) => member !== node && state.isRunning(member))
  if (leader === node && successor === undefined) {
    return refuse({ kind: 'notSynchronised', node: state.nodeName(mirrors[0] ?? node), queue: name, vhost })
  }
  return change((target) => {
    const { index } = target
    const led = leader !== node || successor === undefined ? queue : promote(state, queue, { successor, index })
    const left = { ...led, mirrors: without(led.mirrors, node), syncSet: without(led.syncSet, node) }
    target.replaceQueue(place(state, { ...left, mirrorsChangedAt: index }, index))
  })
}

function quorumQueue(state: MetadataState, uid: AddReplica['uid']): QueueRecord | undefined {
  const queue = state.queueByUid(uid)
  return queue !== undefined && needsMajority(queue) ? queue : undefined
}
