/** Finds, creates or discards the queue of a persistent MQTT session, and makes a connection its owner. */

import { plainToTable } from '@warren/codec'
import { fail } from '@warren/kernel'
import type { BindingRecord, ChangeCause, Command, QueueRecord } from '@warren/model'
import type { Grant, SessionError } from '@warren/session'
import type { ClientContext } from './client-context.ts'
import { changeExpiry, declareQuorumQueue, expiryArguments } from './cluster/durable-queues.ts'
import type { SessionState } from './leader/session-notes.ts'
import type { MqttSubscription } from './rules/contract.ts'
import { subscriptionOf } from './rules/names.ts'
import type { Decision } from './rules/permissions.ts'
import { propose, retry } from './rules/retry.ts'

export interface ClaimedSession {
  readonly queue: QueueRecord
  readonly state: SessionState
  readonly isPresent: boolean
}

export type GrantedSubscription = MqttSubscription & { readonly grants: readonly Grant[] }

/** A subscription of a persistent session, and the binding that stands for it. */
export interface StoredSubscription {
  readonly binding: BindingRecord
  readonly subscription: GrantedSubscription
}

/** The queues of a client's persistent session that exist, the `qos1` queue last. */
export function sessionQueues({ broker, space, queueNames }: ClientContext): readonly QueueRecord[] {
  const { current: metadata } = broker.metadata
  return queueNames.map((name) => metadata.queue(space.vhost, name)).filter((queue) => queue !== undefined)
}

/**
 * Passes on the subscriptions of the client's persistent session, or ends the connection unless its user may make them
 * all. Any user of the session, in any protocol, may have created their bindings.
 */
export function permittedSubscriptions(
  client: ClientContext,
  done: (subscriptions: readonly StoredSubscription[]) => void,
): void {
  const { broker, permissions, space } = client
  const found: { readonly binding: BindingRecord; readonly subscription: MqttSubscription }[] = []
  for (const queue of sessionQueues(client)) {
    for (const binding of broker.metadata.current.bindingsTo(queue))
      if (binding.source === space.exchange) found.push({ binding, subscription: subscriptionOf(binding, space) })
  }

  permissions.decideEach(
    found,
    ({ binding, subscription }) => permissions.toSubscribe(binding.destination.name, subscription.filter),
    (decisions) => {
      const refusal = decisions.find((decision) => !decision.ok)
      if (refusal !== undefined) client.end(refusal.error)

      const stored = found.map(({ binding, subscription }, i) => {
        const decision = decisions[i]
        return decision?.ok ? { binding, subscription: withGrants(subscription, decision.value) } : undefined
      })
      if (client.isOpen) done(stored.filter((each) => each !== undefined))
    },
  )
}

/** Names each field, because V8 is slow to add a field to the result of a spread. */
export function withGrants(
  subscription: MqttSubscription,
  grants: readonly Grant[],
  qos: MqttSubscription['qos'] = subscription.qos,
): GrantedSubscription {
  const { filter, noLocal, retainAsPublished, retainHandling, id } = subscription
  return { filter, qos, noLocal, retainAsPublished, retainHandling, id, grants }
}

export function deletionOf({ vhost, name, uid }: QueueRecord): Command {
  return { kind: 'deleteQueue', vhost, name, uid, force: true }
}

/** Why the client may not use the queues of the session. */
export function sessionRefusal(client: ClientContext): SessionError | undefined {
  const { permissions } = client
  const decisions = sessionQueues(client).map(
    ({ name, exclusiveOwner, vhost }): Decision =>
      exclusiveOwner === undefined
        ? permissions.toUseQueue(name)
        : fail({ kind: 'resourceLocked', queue: name, vhost }),
  )
  return decisions.find((decision) => !decision.ok)?.error
}

/**
 * `done` receives undefined for a session without a queue. A failure ends the connection.
 *
 * `resume` and `discard` follow a CONNECT. With `defersQueue` they declare no queue for a new session, and `create` does so
 * later. If another connection has claimed that queue meanwhile, it may be the later connection, and so keeps the session.
 */
export function openSession(
  client: ClientContext,
  mode: 'resume' | 'discard' | 'create',
  done: (claimed: ClaimedSession | undefined) => void,
): void {
  const { broker, space, clientId, expirySeconds } = client
  const name = client.queueNames[1]
  const failed = (error: SessionError): void => client.end(error)
  /** The queue that this connection has declared. */
  let created: QueueRecord | undefined
  /** A declaration whose outcome is unknown may have created the queue that the next attempt finds. */
  let wasAbsent = false
  /** Whether this node has applied every declaration of an earlier connection. */
  let isCurrent = false
  retry(broker, { subject: `MQTT session '${clientId}'`, isWanted: () => client.isOpen, failed }, (again) => {
    const proceed = (isDone: boolean): void => {
      if (!isDone) again()
      else if (client.isOpen) step()
    }
    const change = (command: Command, cause?: ChangeCause): void =>
      propose(broker, command, { again, failed, initiator: { actor: client.session.actor, cause } }, (isChanged) => {
        if (command.kind === 'declareQueue' && isChanged) created = broker.metadata.current.queue(space.vhost, name)
        proceed(isChanged)
      })
    const catchUp = (): void =>
      broker.metadata.barrier((error) => {
        isCurrent = error === undefined
        proceed(isCurrent)
      })
    const claim = (queue: QueueRecord, generation: number): void =>
      client.node.notes.askLeader(
        { kind: 'claim', uid: queue.uid, owner: client.session.ownerId, generation },
        (answer) => {
          if (!client.isOpen) return
          if (answer?.kind === 'claimed') done({ queue, state: answer.state, isPresent: !wasAbsent })
          else if (answer?.kind !== 'otherOwner') again()
          else if (mode === 'create') client.end({ kind: 'takenOver' })
          else claim(queue, answer.generation)
        },
      )
    const step = (): void => {
      const queues = sessionQueues(client)
      const old = queues.find(({ uid }) => uid !== created?.uid)
      const queue = broker.metadata.current.queue(space.vhost, name) // It may have been renamed.
      const refusal = sessionRefusal(client) // The queue may have appeared since the first check.
      const expiry = queue !== undefined && expirySeconds > 0 ? changeExpiry(queue, expirySeconds) : undefined
      const isDeferred = client.defersQueue && queues.length === 0 && mode !== 'create'
      wasAbsent ||= queues.length === 0 && !isDeferred
      if (refusal !== undefined) failed(refusal)
      else if (mode === 'discard' && old !== undefined) change(deletionOf(old), 'clean_start')
      else if (queue === undefined && (expirySeconds === 0 || !client.mayStoreSession)) done(undefined)
      else if (isDeferred && !isCurrent) catchUp()
      else if (isDeferred) done(undefined)
      else if (queue === undefined) change(declarationOf(client))
      else if (expiry !== undefined) change(expiry)
      else claim(queue, 0)
    }
    step()
  })
}

function declarationOf({
  broker,
  space,
  session,
  queueNames,
  expirySeconds,
  sessionQueueType,
}: ClientContext): Command {
  const queue = { vhost: space.vhost, name: queueNames[1], user: session.user }
  const command = declareQuorumQueue(broker, queue, expiryArguments(expirySeconds))
  if (sessionQueueType === 'quorum' || command.kind !== 'declareQueue') return command
  const common = command.arguments.filter(({ name }) => name !== 'x-queue-type' && !name.startsWith('x-quorum-'))
  return { ...command, arguments: [...plainToTable({ 'x-queue-type': sessionQueueType }), ...common] }
}
