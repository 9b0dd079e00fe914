/** The permissions that MQTT clients need, as in RabbitMQ. They are the same whether or not the named queue exists. */
import { mayAccessTopic, missingPermission, type Principal, publishRefusal } from '@warren/broker'
import type { BrokerContext } from '../../node/broker-context.ts'
import type { SessionError } from '../../node/session-error.ts'
import { routeError } from '../../publishing/publisher.ts'
import { isShared, permissionKey, sharedQueueName, type TopicSpace } from './names.ts'

/** A backend is asked at most 1,000 questions at once, and a shared subscription needs five. */
const DECIDED_AT_ONCE = 200

type Refusals = readonly (SessionError | undefined)[]

export class MqttPermissions {
  readonly #broker: Pick<BrokerContext, 'metadata'>
  readonly #space: TopicSpace
  readonly #principal: Principal

  constructor(broker: Pick<BrokerContext, 'metadata'>, space: TopicSpace, principal: Principal) {
    this.#broker = broker
    this.#space = space
    this.#principal = principal
  }

  /** Calls `done` once a refusal by `check` would be final: after a read barrier, or the backend's answers. */
  whenDecided(check: () => SessionError | undefined, done: () => void): void {
    const { permissions } = this.#principal
    if (check() === undefined) done()
    else if (permissions === undefined) this.#broker.metadata.barrier(() => done())
    else permissions.settle(done)
  }

  /** As `whenDecided`, for any number of checks. `done` receives the final result of each. */
  decideEach<Item>(
    items: readonly Item[],
    check: (item: Item) => SessionError | undefined,
    done: (refusals: Refusals) => void,
  ): void {
    const refusals: (SessionError | undefined)[] = []
    const decideNext = (): void => {
      const batch = items.slice(refusals.length, refusals.length + DECIDED_AT_ONCE)
      const decided = (): void => {
        refusals.push(...batch.map(check))
        decideNext()
      }
      if (batch.length === 0) done(refusals)
      else this.whenDecided(() => batch.map(check).find((refusal) => refusal !== undefined), decided)
    }
    decideNext()
  }

  toPublish(routingKey: string): SessionError | undefined {
    const { vhost, exchange } = this.#space
    const { metadata } = this.#broker.metadata
    const outcome = publishRefusal(metadata, this.#principal, { vhost, name: exchange }, routingKey)
    return outcome && routeError({ exchange, routingKey, outcome }, { vhost, user: this.#principal.name })
  }

  /** To create, resume or discard a session. */
  toUseQueue(name: string): SessionError | undefined {
    return this.#missing([
      { access: 'configure', kind: 'queue', name },
      { access: 'read', kind: 'queue', name },
    ])
  }

  toSubscribe(sessionQueue: string, filter: string): SessionError | undefined {
    const { vhost, exchange } = this.#space
    const name = isShared(filter) ? sharedQueueName(filter) : sessionQueue
    const routingKey = permissionKey(filter, this.#space)
    const { metadata } = this.#broker.metadata
    // Each check runs, so that an authentication backend is asked all its questions at once.
    const refusals = [
      this.toUseQueue(name),
      this.#missing([
        { access: 'write', kind: 'queue', name },
        { access: 'read', kind: 'exchange', name: exchange },
      ]),
      mayAccessTopic(metadata, this.#principal, { vhost, name: exchange }, 'read', routingKey)
        ? undefined
        : ({ kind: 'topicAccessRefused', routingKey, exchange, vhost, user: this.#principal.name } as const),
    ]
    return refusals.find((refusal) => refusal !== undefined)
  }

  #missing(required: Parameters<typeof missingPermission>[3]): SessionError | undefined {
    const { vhost } = this.#space
    const missing = missingPermission(this.#broker.metadata.metadata, this.#principal, vhost, required)
    return (
      missing && { kind: 'accessRefused', entity: missing.kind, name: missing.name, vhost, user: this.#principal.name }
    )
  }
}
