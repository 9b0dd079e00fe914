/** Lists, describes and deletes MQTT sessions and retained messages for operators. */

import { MqttContent } from '@warren/codec'
import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import { type Initiator, MQTT_RETAINED_QUEUE, type QueueRecord } from '@warren/model'
import type { SessionError } from '@warren/session'
import { expirySecondsOf } from './cluster/durable-queues.ts'
import { mqttClientKey } from './cluster/will-fences.ts'
import type { Waiting } from './delivery/offered-message.ts'
import type { Disconnect } from './disconnect-history.ts'
import type { RetainedList } from './leader/retained-leader.ts'
import { sessionOwner } from './leader/session-notes.ts'
import type { ClientRegistry, MqttClient } from './mqtt-client.ts'
import { deletionOf } from './open-session.ts'
import type { MqttSubscription, Qos } from './rules/contract.ts'
import { clientIdOf, sessionQueueName, subscriptionOf } from './rules/names.ts'
import { propose, retry } from './rules/retry.ts'

export interface MqttSessionFacts {
  readonly vhost: string
  readonly clientId: string
  /** Empty if it is not known. */
  readonly user: string
  /** The name of the connection, while the client is connected. */
  readonly connection: string | undefined
  /** The queue of a persistent session. */
  readonly queue: string | undefined
  /** Undefined for a session that never expires. */
  readonly expirySeconds: number | undefined
  readonly subscriptions: number
  readonly unacknowledged: number
}

/** What one node knows about a client id. */
export interface MqttClientFacts {
  /** Defined while the client is connected to this node. */
  readonly connected?: MqttSessionFacts & {
    readonly filters: readonly MqttSubscription[]
    readonly receiveMaximum: number
    readonly waitingCount: number
    readonly waiting: readonly WaitingFacts[]
    readonly inFlight: readonly (readonly [packetId: number, awaits: 'PUBACK' | 'PUBREC' | 'PUBCOMP'])[]
  }
  readonly lastDisconnect?: Disconnect
  /** The owner id of the session's latest connection, if this node leads the session's queue. */
  readonly owner?: string
}

interface WaitingFacts {
  /** Null while the message is paged out. */
  readonly topic: string | null
  readonly qos: Qos
  readonly bytes: number
}

/** Is called once for each session, before its facts are collected, so that a search costs little per session. */
export type SessionSelector = (vhost: string, clientId: string, isPersistent: boolean) => boolean

/** The most waiting messages, and the most in flight, that are listed for a client. */
const MESSAGES_LISTED_MAX = 100

type Done<Value> = (result: Result<Value, SessionError>) => void

export class MqttOperations {
  readonly #node: ClientRegistry
  readonly #clients: ReadonlyMap<string, MqttClient>
  readonly #evict: (key: string, done: () => void) => void

  constructor(
    node: ClientRegistry,
    clients: ReadonlyMap<string, MqttClient>,
    evict: (key: string, done: () => void) => void,
  ) {
    this.#node = node
    this.#clients = clients
    this.#evict = evict
  }

  /** The sessions whose client is connected to this node. */
  *connected(selects: SessionSelector = () => true): Iterable<MqttSessionFacts> {
    for (const client of this.#clients.values())
      if (client.isOpen && selects(client.space.vhost, client.clientId, client.isPersistent))
        yield connectedFacts(client)
  }

  /** The persistent sessions of the cluster as the metadata has them, without their connections. O(queues). */
  *persistent(selects: SessionSelector = () => true): Iterable<MqttSessionFacts> {
    for (const queue of this.#node.broker.metadata.current.queues()) {
      const clientId = clientIdOf(queue.name)
      if (clientId !== undefined && selects(queue.vhost, clientId, true)) yield this.#storedFacts(clientId, queue)
    }
  }

  /** The sessions that no longer exist, and whose last connection was to this node. */
  *ended(selects: SessionSelector): Iterable<MqttSessionFacts> {
    for (const { vhost, clientId, user, hasReconnected } of this.#node.disconnects.all()) {
      if (hasReconnected || this.#queueOf(vhost, clientId) !== undefined || !selects(vhost, clientId, false)) continue
      const nothing = { connection: undefined, queue: undefined, subscriptions: 0, unacknowledged: 0 }
      yield { vhost, clientId, user, expirySeconds: 0, ...nothing }
    }
  }

  /** A persistent session as the metadata has it. */
  stored(
    vhost: VhostName,
    clientId: string,
  ): (MqttSessionFacts & { readonly record: QueueRecord; readonly filters: readonly MqttSubscription[] }) | undefined {
    const { current: metadata } = this.#node.broker.metadata
    const record = this.#queueOf(vhost, clientId)
    if (record === undefined) return undefined
    const queues = [this.#queueOf(vhost, clientId, 0) ?? [], record].flat()
    const filters = queues
      .flatMap((queue) => metadata.bindingsTo(queue))
      .map((binding) => {
        // Only a Sparkplug subscription has this text in its key.
        const isSparkplug = /^sp[AB]v\d+___\d+/.test(binding.routingKey)
        return subscriptionOf(binding, { vhost, exchange: binding.source, isSparkplug })
      })
    return { ...this.#storedFacts(clientId, record), record, filters }
  }

  client(vhost: VhostName, clientId: string): MqttClientFacts {
    const key = mqttClientKey(vhost, clientId)
    const client = this.#clients.get(key)
    const lastDisconnect = this.#node.disconnects.of(key)
    const record = this.#queueOf(vhost, clientId)
    const queue = record && this.#node.broker.directory.localQueue(record.uid)
    const owner = queue && sessionOwner(queue)
    const known = { ...(lastDisconnect && { lastDisconnect }), ...(owner === undefined ? {} : { owner }) }
    if (client?.isConnected !== true) return known
    const { count, first } = client.outbound.peek(MESSAGES_LISTED_MAX)
    const connected = {
      ...connectedFacts(client),
      filters: Array.from(client.subscriptions, ({ filter, qos, noLocal, retainAsPublished, retainHandling, id }) => {
        return { filter, qos, noLocal, retainAsPublished, retainHandling, id }
      }),
      receiveMaximum: client.receiveMaximum,
      waitingCount: count,
      waiting: first.map((message) => this.#waitingFacts(message, client.space.isSparkplug)),
      inFlight: [...client.outbound.flights.awaited()].slice(0, MESSAGES_LISTED_MAX),
    }
    return { ...known, connected }
  }

  /** Closes the client's connection on any node, and deletes its queues. */
  deleteSession(vhost: VhostName, clientId: string, done: Done<void>, initiator?: Initiator): void {
    const { broker } = this.#node
    const failed = (error: SessionError): void => done(fail(error))
    this.#evict(mqttClientKey(vhost, clientId), () =>
      retry(broker, { subject: `MQTT session '${clientId}'`, isWanted: () => true, failed }, (again) => {
        const deleteNext = (): void => {
          const queue = this.#queueOf(vhost, clientId, 0) ?? this.#queueOf(vhost, clientId)
          if (queue === undefined) done(ok(undefined))
          else propose(broker, deletionOf(queue), { again, failed, initiator }, deleteNext)
        }
        deleteNext()
      }),
    )
  }

  /** Lists or deletes the retained messages that match the filter, or all of them. */
  retained(
    vhost: VhostName,
    request: { readonly filter: string | undefined; readonly limit: number; readonly deletes: boolean },
    done: Done<RetainedList>,
  ): void {
    const { broker, retained } = this.#node
    const failed = (error: SessionError): void => done(fail(error))
    retry(broker, { subject: 'retained MQTT messages', isWanted: () => true, failed }, (again) => {
      const uid = broker.metadata.current.queue(vhost, MQTT_RETAINED_QUEUE)?.uid
      if (uid === undefined) done(ok({ total: 0, messages: [] }))
      else retained.manage.askLeader({ uid, ...request }, (list) => (list === undefined ? again() : done(ok(list))))
    })
  }

  #queueOf(vhost: string, clientId: string, qos: 0 | 1 = 1): QueueRecord | undefined {
    return this.#node.broker.metadata.current.queue(vhost as VhostName, sessionQueueName(clientId, qos)) // Only looked up.
  }

  #storedFacts(clientId: string, queue: QueueRecord): MqttSessionFacts {
    const expirySeconds = expirySecondsOf(queue)
    return {
      vhost: queue.vhost,
      clientId,
      user: queue.declaredBy ?? '',
      connection: undefined,
      queue: queue.name,
      expirySeconds: Number.isFinite(expirySeconds) ? expirySeconds : undefined,
      subscriptions: this.#node.broker.metadata.current.bindingsTo(queue).length,
      unacknowledged: 0,
    }
  }

  #waitingFacts({ position, qos, bytes }: Waiting, isSparkplug: boolean): WaitingFacts {
    const { messageLog } = this.#node.waiting
    if (!messageLog.isInMemory(position)) return { topic: null, qos, bytes }
    messageLog.locate(position)
    const { buffer, contentStart, contentEnd } = messageLog.located
    const { topic, topicStart, topicEnd } = new MqttContent(isSparkplug).read(buffer, contentStart, contentEnd)
    return { topic: topic.toString('utf8', topicStart, topicEnd), qos, bytes }
  }
}

function connectedFacts(client: MqttClient): MqttSessionFacts {
  const { session, clientId, expirySeconds } = client
  return {
    vhost: session.vhost,
    clientId,
    user: session.user,
    connection: session.name,
    queue: client.isPersistent ? sessionQueueName(clientId) : undefined,
    expirySeconds: Number.isFinite(expirySeconds) ? expirySeconds : undefined,
    subscriptions: client.subscriptionCount,
    unacknowledged: client.unacknowledgedCount,
  }
}
