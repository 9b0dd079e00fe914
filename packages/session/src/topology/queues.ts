/** Declares, deletes and purges queues, with the checks in RabbitMQ 3.10's order. */

import { permissionsToDeclareQueue, type TopologyCommand } from '@warren/auth'
import { isReplyName } from '@warren/broker'
import type { ProposeOutcome } from '@warren/cluster'
import { type FieldTable, tableLookup } from '@warren/codec'
import type { QueueName } from '@warren/kernel'
import {
  checkQueueArguments,
  entityText,
  isReservedName,
  QUEUE_TYPES,
  type QueueRecord,
  queueSubject,
  queueTypeOf,
  REPLY_QUEUE,
  roleOf,
  SERVER_NAMED_PREFIX,
  stripLineBreaks,
  withDefaultType,
} from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import {
  type InspectedQueue,
  inspectQueue,
  isReplaced,
  isStalledQueue,
  openQueue,
  queueRefusal,
  queueToDelete,
} from '../requests/access.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { placeQueue } from './queue-placement.ts'
import { relaxDeclaration } from './relaxed-declaration.ts'

const NAME_PREFIX = 'x-name-prefix'
/** RabbitMQ's limit. */
const NAME_PREFIX_BYTES_MAX = 64

export interface QueueSpec {
  /** Empty for a server-named queue. */
  readonly queue: string
  readonly durable: boolean
  readonly exclusive: boolean
  readonly autoDelete: boolean
  readonly arguments: FieldTable
  /** Only checks that the queue exists. */
  readonly passive?: boolean
  /** With `passive`: the queue may be exclusive to another connection, as on RabbitMQ's AMQP 1.0 management node. */
  readonly isOfAnyOwner?: boolean
  /** Does not ask the leader of an existing queue for its counts, which are then 0. */
  readonly noWait?: boolean
}

export interface DeclaredQueue {
  /** The name that the client used; a renamed queue also answers to its former name. */
  readonly queue: string
  readonly messageCount: number
  readonly consumerCount: number
  /** Set if this declaration has created the queue. */
  readonly isNew?: true
}

export interface QueueDeletion {
  readonly queue: string
  readonly ifUnused: boolean
  readonly ifEmpty: boolean
}

type Declared = (declared: DeclaredQueue) => void

export function declareQueue(scope: ChannelScope, spec: QueueSpec, done: Declared): void {
  const given = stripLineBreaks(spec.queue)
  if (given === REPLY_QUEUE || isReplyName(given)) declareReplyName(scope, given, done)
  else if (spec.passive === true) reportCounts(scope, inspectQueue(scope, given, spec.isOfAnyOwner), spec, done)
  else createQueue(scope, given, spec, done)
}

/** Throws if a new durable queue would be refused for its arguments or for the permission to create it. */
export function checkNewQueue({ broker, host }: ChannelScope, name: string, table: FieldTable): void {
  const { vhost } = host
  host.grants.authorizeAll(permissionsToDeclareQueue(name, table, true))
  const problem = checkQueueArguments(table, broker.metadata.current.featureFlags)
  if (problem !== undefined) throw new Refusal({ ...problem, entity: 'queue', name, vhost })
}

function createQueue(scope: ChannelScope, given: string, spec: QueueSpec, done: Declared): void {
  const { broker, host } = scope
  const { current: metadata } = broker.metadata
  const { vhost } = host
  const { exclusive } = spec
  const typed = withDefaultType(
    spec.arguments,
    metadata.defaultQueueType(vhost) ?? broker.config.defaultQueueType,
    spec,
  )
  const serverNamed = given === ''
  const queueType = queueTypeOf(typed)
  if (serverNamed && !QUEUE_TYPES[queueType].allows.serverNaming)
    throw new Refusal({ kind: 'serverNamedQueue', queueType })
  if (isReservedName(given)) throw new Refusal({ kind: 'reservedPrefix', entity: 'queue', name: given })
  const prefix = serverNamed ? namePrefixOf(typed) : undefined
  const name = (serverNamed ? scope.generatedQueueName(prefix) : given) as QueueName // The model validates it.
  const command: TopologyCommand = {
    kind: 'declareQueue',
    vhost,
    name,
    durable: spec.durable && !exclusive,
    autoDelete: spec.autoDelete,
    connection: host.ownerId,
    user: host.user,
    exclusive,
    serverNamed,
    arguments: serverNamed ? typed.filter((entry) => entry.name !== NAME_PREFIX) : typed,
    leader: placeQueue(broker, { exclusive, arguments: typed }, vhost, name),
    mirrors: [],
  }
  scope.waitWhile(() => isStalledQueue(scope, name))
  scope.change(
    () => {
      const granted = host.grants.authorizeCommand(relaxDeclaration(scope, command))
      if (exclusive) host.ownsQueue()
      return granted
    },
    entityText({ entity: 'queue', name, vhost }),
    (outcome) => {
      broker.counters.queuesDeclared += 1
      if (exclusive && outcome.kind === 'queueDeclared') {
        // The node may have stalled between the declaration and this response.
        if (isReplaced(broker.metadata.current, outcome.queue))
          throw new Refusal({ kind: 'resourceLocked', queue: name, vhost })
        host.holdings.takeQueue(outcome.queue.uid)
      }
      if (outcome.kind === 'queueDeclared' && outcome.changed) {
        done({ queue: outcome.queue.name, messageCount: 0, consumerCount: 0, isNew: true })
        return
      }
      // The queue may have expired, or been deleted with its last consumer, since the metadata showed it.
      reportCounts(scope, inspectQueue(scope, name), { ...spec, queue: name }, done, () =>
        declareQueue(scope, spec, done),
      )
    },
    () => {
      // The session closed before the queue was created, so its cleanup has missed it.
      if (exclusive && host.isClosed) broker.releaseOwner(host.ownerId, () => {}, host.actor)
    },
  )
}

/** The start of a server-named queue's name. As in RabbitMQ, an empty value or one of another type is ignored. */
function namePrefixOf(declared: FieldTable): string | undefined {
  const given = tableLookup(declared, NAME_PREFIX)
  if (given?.type !== 'longstr' || given.value === '') return undefined
  if (Buffer.byteLength(given.value) > NAME_PREFIX_BYTES_MAX) {
    const problem = `exceeds the ${NAME_PREFIX_BYTES_MAX}-byte limit`
    throw new Refusal({ kind: 'invalidCommand', field: `queue name prefix (${NAME_PREFIX})`, problem })
  }
  const prefix = `${stripLineBreaks(given.value.toWellFormed())}-`
  // The model lets a server-named queue have any name, including those of the broker's own queues.
  if (isReservedName(prefix) && !prefix.startsWith(SERVER_NAMED_PREFIX))
    throw new Refusal({ kind: 'reservedPrefix', entity: 'queue', name: prefix })
  return prefix
}

export function deleteQueue(scope: ChannelScope, deletion: QueueDeletion, done: (messageCount: number) => void): void {
  const name = stripLineBreaks(deletion.queue)
  const grant = scope.host.grants.authorize('configure', 'queue', name)
  const queue = queueToDelete(scope, grant)
  if (queue === undefined) {
    // Deleting a missing queue succeeds, but only current metadata shows that it is missing.
    scope.refresh(() => {
      const subject = entityText({ entity: 'queue', name, vhost: scope.host.vhost })
      const waiting = scope.broker.metadata.current.queue(scope.host.vhost, name as QueueName) // Only looked up.
      if (queueToDelete(scope, grant) !== undefined) deleteQueue(scope, deletion, done)
      else if (waiting !== undefined) deleteWaitingQueue(scope, waiting, deletion, done)
      else if (scope.doubt !== undefined) throw new Refusal({ kind: 'timedOut', subject, reason: scope.doubt })
      else scope.whenVisible(subject, () => done(0))
    })
    return
  }
  if (!roleOf(name).isDeletable) throw new Refusal({ kind: 'reservedPrefix', entity: 'queue', name })
  const { ifUnused, ifEmpty } = deletion
  if ((ifUnused || ifEmpty) && !QUEUE_TYPES[queue.record.settings.type].allows.conditionalDelete)
    throw new Refusal({ kind: 'conditionalDeleteUnsupported', queue: queue.record, ifUnused })
  scope.begin()
  queue.delete({ ifUnused, ifEmpty, initiator: { actor: scope.host.actor } }, (result) => {
    scope.finish(() => {
      if (!result.ok && result.error.kind !== 'notFound') throw queueRefusal(scope, queue.record, result.error)
      done(result.ok ? result.value : 0)
    })
  })
}

/** Deletes a transient queue of an unreachable node, which would otherwise return with that node. */
function deleteWaitingQueue(
  scope: ChannelScope,
  queue: QueueRecord,
  { ifUnused, ifEmpty }: QueueDeletion,
  done: (messageCount: number) => void,
): void {
  const { vhost, name, uid } = queue
  if (!roleOf(name).isDeletable) throw new Refusal({ kind: 'reservedPrefix', entity: 'queue', name })
  // Only the queue's leader can check these conditions.
  if (ifUnused || ifEmpty) throw queueRefusal(scope, queue, { kind: 'leaderDown' })

  scope.begin()
  const proposed = (outcome: ProposeOutcome): void =>
    scope.finish(() => {
      if (!outcome.ok) throw queueRefusal(scope, queue, { kind: 'timeout' })
      done(0)
    })
  const command = { kind: 'deleteQueue', vhost, name, uid, force: true } as const
  scope.broker.metadata.propose(command, proposed, { actor: scope.host.actor })
}

export function purgeQueue(scope: ChannelScope, name: string, done: (messageCount: number) => void): void {
  const grant = scope.host.grants.authorize('read', 'queue', name)
  if (!roleOf(name).isReadable) throw new Refusal({ kind: 'reservedPrefix', entity: 'queue', name })
  const queue = openQueue(scope, grant)
  // The client's earlier publishes may still wait on this node.
  const waitingCount = queue.takesPublishes ? scope.broker.dispatcher.waiting.purge(queue.record.uid) : 0
  scope.begin()
  const { actor } = scope.host
  queue.purge((result) => {
    // The channel may have closed meanwhile, and the messages are gone nevertheless.
    const messages = result.ok ? result.value + waitingCount : waitingCount
    if (result.ok || messages > 0) scope.broker.changes.report(queueSubject('purge', queue.record), { actor, messages })
    scope.finish(() => {
      if (!result.ok) throw queueRefusal(scope, queue.record, result.error)
      done(result.value + waitingCount)
    })
  })
}

/** Lets a responder find out whether the requester of a direct reply is still connected. */
function declareReplyName(scope: ChannelScope, name: string, done: Declared): void {
  scope.begin()
  scope.broker.replies.ask(name, (exists) => {
    scope.finish(() => {
      if (!exists && name !== REPLY_QUEUE)
        throw new Refusal({ kind: 'notFound', entity: 'queue', name, vhost: scope.host.vhost })
      done({ queue: name, messageCount: 0, consumerCount: 1 })
    })
  })
}

function reportCounts(
  scope: ChannelScope,
  handle: InspectedQueue,
  spec: QueueSpec,
  done: Declared,
  gone?: () => void,
): void {
  const queue = stripLineBreaks(spec.queue)
  if (spec.noWait === true) {
    done({ queue, messageCount: 0, consumerCount: 0 })
    return
  }
  scope.begin()
  handle.declared((result) => {
    scope.finish(() => {
      if (result.ok) done({ queue, messageCount: result.value.messagesReady, consumerCount: result.value.consumers })
      else if (gone !== undefined && result.error.kind === 'notFound') gone()
      else throw queueRefusal(scope, handle.record, result.error)
    })
  })
}
