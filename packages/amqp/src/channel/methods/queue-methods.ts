/** queue.declare, delete and purge (RabbitMQ 3.10's order of checks). Bindings are beside the exchanges. */

import { isReplyName, permissionsToDeclareQueue, type QueueHandle, REPLY_QUEUE } from '@warren/broker'
import type { QueueDeclare, QueueDelete, QueuePurge } from '@warren/codec'
import type { QueueName } from '@warren/kernel'
import {
  type CommandOk,
  declarer,
  entityText,
  isDelayQueue,
  isReservedName,
  QUEUE_TYPES,
  type QueueRecord,
  queueTypeOf,
  stripLineBreaks,
  withDefaultType,
} from '@warren/model'
import { randomName } from '@warren/session'
import { domainErrorToAmqp } from '../../errors/domain-errors.ts'
import { operationTimedOut, queueFailure } from '../../errors/queue-errors.ts'
import { checkPermissions, checkQueueAccess, leaderName, lookUpQueue, openQueue, queueNameOf } from '../access.ts'
import type { ChannelScope } from '../channel-scope.ts'
import { placeQueue } from './queue-placement.ts'
import { checkQuorumDeletion } from './quorum-queues.ts'

export function declareQueue(scope: ChannelScope, declare: QueueDeclare): void {
  const { broker, host } = scope
  const defaultType = broker.metadata.metadata.defaultQueueType(host.vhost) ?? broker.config.defaultQueueType
  const typed = withDefaultType(declare.arguments, defaultType, declare)
  const method = typed === declare.arguments ? declare : { ...declare, arguments: typed }
  const given = stripLineBreaks(method.queue)
  if (given === REPLY_QUEUE || isReplyName(given)) {
    declareReplyName(scope, given, method.noWait)
    return
  }
  if (method.passive) {
    const queue = openQueue(scope, given as QueueName) // Passively the empty name is just unknown.
    answerWithCounts(scope, { queue, name: given }, method.noWait)
    return
  }
  const isServerNamed = given === ''
  const queueType = queueTypeOf(method.arguments)
  if (isServerNamed && !QUEUE_TYPES[queueType].allows.serverNaming)
    throw domainErrorToAmqp({ kind: 'serverNamedQueue', queueType })
  if (isReservedName(given)) throw domainErrorToAmqp({ kind: 'reservedPrefix', entity: 'queue', name: given })
  const name = (isServerNamed ? randomName('amq.gen-', scope.broker.secrets) : given) as QueueName // Not empty.
  const { metadata } = broker.metadata
  const isNew = metadata.queue(host.vhost, name) === undefined
  checkPermissions(scope, permissionsToDeclareQueue(name, method.arguments, isNew))
  if (method.exclusive) host.ownsQueue()
  scope.change(
    {
      kind: 'declareQueue',
      vhost: host.vhost,
      name,
      durable: method.durable && !method.exclusive,
      autoDelete: method.autoDelete,
      connection: host.ownerId,
      ...declarer(metadata.featureFlags, host.user),
      exclusive: method.exclusive,
      serverNamed: isServerNamed,
      arguments: method.arguments,
      leader: placeQueue(broker, method, host.vhost, name),
      mirrors: [],
    },
    entityText({ entity: 'queue', name, vhost: host.vhost }),
    (outcome) => declared(scope, outcome, method),
    () => {
      // Declared after its owner was released: nobody else would delete it.
      if (method.exclusive && host.hasEnded) broker.releaseOwner(host.ownerId, () => {})
    },
  )
}

export function deleteQueue(scope: ChannelScope, method: QueueDelete): void {
  const name = queueNameOf(scope, stripLineBreaks(method.queue))
  checkQueueAccess(scope, 'configure', name)
  const queue = lookUpQueue(scope, name)
  const answer = (messageCount: number): void => {
    if (!method.noWait) scope.reply({ kind: 'queue.delete-ok', messageCount })
  }
  if (queue === undefined) {
    // Gone already is as good as deleted, but only a fresh look tells that it is gone.
    scope.refresh(() => {
      const subject = entityText({ entity: 'queue', name, vhost: scope.host.vhost })
      if (lookUpQueue(scope, name) !== undefined) deleteQueue(scope, method)
      else if (scope.doubt !== undefined) throw operationTimedOut(subject, scope.doubt)
      else scope.whenSeen(subject, () => answer(0))
    })
    return
  }
  if (isDelayQueue(name)) throw domainErrorToAmqp({ kind: 'reservedPrefix', entity: 'queue', name })
  checkQuorumDeletion(queue, method)
  scope.begin()
  queue.delete({ ifUnused: method.ifUnused, ifEmpty: method.ifEmpty }, (result) => {
    scope.finish(() => {
      if (result.ok) {
        scope.broker.counters.queuesDeleted += 1
        answer(result.value)
      } else if (result.error.kind === 'notFound') answer(0)
      else throw queueFailure(result.error, queue.record, leaderName(scope, queue.record))
    })
  })
}

export function purgeQueue(scope: ChannelScope, method: QueuePurge): void {
  const name = queueNameOf(scope, method.queue)
  checkQueueAccess(scope, 'read', name)
  const queue = openQueue(scope, name)
  scope.begin()
  queue.purge((result) => {
    scope.finish(() => {
      if (!result.ok) throw queueFailure(result.error, queue.record, leaderName(scope, queue.record))
      if (!method.noWait) scope.reply({ kind: 'queue.purge-ok', messageCount: result.value })
    })
  })
}

/** Lets a responder find out whether its requester still waits. */
function declareReplyName(scope: ChannelScope, name: string, isNoWait: boolean): void {
  scope.begin()
  scope.broker.replies.ask(name, (isThere) => {
    scope.finish(() => {
      if (!isThere && name !== REPLY_QUEUE) throw notFound(name, scope.host.vhost)
      if (!isNoWait) scope.reply({ kind: 'queue.declare-ok', queue: name, messageCount: 0, consumerCount: 1 })
    })
  })
}

function declared(scope: ChannelScope, outcome: CommandOk, method: QueueDeclare): void {
  if (outcome.kind !== 'queueDeclared') return
  const record: QueueRecord = outcome.queue
  const { counters } = scope.broker
  counters.queuesDeclared += 1
  if (outcome.changed) {
    counters.queuesCreated += 1
    scope.lastQueue = record.name
    if (!method.noWait) scope.reply({ kind: 'queue.declare-ok', queue: record.name, messageCount: 0, consumerCount: 0 })
    return
  }
  const given = stripLineBreaks(method.queue) as QueueName // Perhaps one that the queue had before: a name made here is new.
  const current = lookUpQueue(scope, given)
  if (current === undefined) throw notFound(given, scope.host.vhost)
  // It may have expired, or gone with its last consumer, since the metadata said that it is there.
  answerWithCounts(scope, { queue: current, name: given }, method.noWait, () => declareQueue(scope, method))
}

/** `name`: as the client calls it. */
interface DeclaredQueue {
  readonly queue: QueueHandle
  readonly name: string
}

function answerWithCounts(
  scope: ChannelScope,
  { queue, name }: DeclaredQueue,
  isNoWait: boolean,
  gone?: () => void,
): void {
  if (isNoWait) {
    scope.lastQueue = name
    return
  }
  scope.begin()
  queue.declared((result) => {
    scope.finish(() => {
      if (gone !== undefined && !result.ok && result.error.kind === 'notFound') {
        gone()
        return
      }
      if (!result.ok) throw queueFailure(result.error, queue.record, leaderName(scope, queue.record))
      scope.lastQueue = name
      const { messagesReady, consumers } = result.value
      scope.reply({ kind: 'queue.declare-ok', queue: name, messageCount: messagesReady, consumerCount: consumers })
    })
  })
}

function notFound(name: string, vhost: string): Error {
  return domainErrorToAmqp({ kind: 'notFound', entity: 'queue', name, vhost })
}
