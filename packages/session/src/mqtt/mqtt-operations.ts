/** Lists and deletes MQTT sessions and retained messages for operators. */
import type { RetainedList } from '@warren/broker'
import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE, type QueueRecord } from '@warren/model'
import type { SessionError } from '../node/session-error.ts'
import type { MqttNode } from './client-context.ts'
import { expirySecondsOf } from './cluster/durable-queues.ts'
import { clientKey, type MqttClient } from './mqtt-client.ts'
import { deletionOf } from './open-session.ts'
import { clientIdOf, sessionQueueName } from './rules/names.ts'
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

type Done<Value> = (result: Result<Value, SessionError>) => void

export class MqttOperations {
  readonly #node: MqttNode
  readonly #clients: ReadonlyMap<string, MqttClient>
  readonly #evict: (key: string, done: () => void) => void

  constructor(
    node: MqttNode,
    clients: ReadonlyMap<string, MqttClient>,
    evict: (key: string, done: () => void) => void,
  ) {
    this.#node = node
    this.#clients = clients
    this.#evict = evict
  }

  /** The sessions whose client is connected to this node. */
  *connected(): Iterable<MqttSessionFacts> {
    for (const client of this.#clients.values()) {
      const { session, clientId, expirySeconds } = client
      if (!client.isOpen) continue
      yield {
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
  }

  /** The persistent sessions of the cluster as the metadata has them, without their connections. O(queues). */
  *persistent(): Iterable<MqttSessionFacts> {
    const { metadata } = this.#node.broker.metadata
    for (const queue of metadata.queues()) {
      const clientId = clientIdOf(queue.name)
      if (clientId === undefined) continue
      const expirySeconds = expirySecondsOf(queue)
      yield {
        vhost: queue.vhost,
        clientId,
        user: queue.declaredBy ?? '',
        connection: undefined,
        queue: queue.name,
        expirySeconds: Number.isFinite(expirySeconds) ? expirySeconds : undefined,
        subscriptions: metadata.bindingsTo(queue).length,
        unacknowledged: 0,
      }
    }
  }

  /** Closes the client's connection on any node, and deletes its queues. */
  deleteSession(vhost: VhostName, clientId: string, done: Done<void>): void {
    const { broker } = this.#node
    const failed = (error: SessionError): void => done(fail(error))
    const findQueue = (qos: 0 | 1): QueueRecord | undefined =>
      broker.metadata.metadata.queue(vhost, sessionQueueName(clientId, qos))
    this.#evict(clientKey(vhost, clientId), () =>
      retry(broker, { subject: `MQTT session '${clientId}'`, isWanted: () => true, failed }, (again) => {
        const deleteNext = (): void => {
          const queue = findQueue(0) ?? findQueue(1)
          if (queue === undefined) done(ok(undefined))
          else propose(broker, deletionOf(queue), { again, failed }, deleteNext)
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
      const uid = broker.metadata.metadata.queue(vhost, MQTT_RETAINED_QUEUE)?.uid
      if (uid === undefined) done(ok({ total: 0, messages: [] }))
      else retained.manage.askLeader({ uid, ...request }, (list) => (list === undefined ? again() : done(ok(list))))
    })
  }
}
