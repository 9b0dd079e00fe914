/** The permissions that MQTT clients need, as in RabbitMQ. They are the same whether or not the named queue exists. */

import { type Permission, publishRefusal, whenSettled } from '@warren/auth'
import { contentRoutingKey, exactTopicOf, fullRoutingKey } from '@warren/codec'
import { type Brand, fail, ok, type Result } from '@warren/kernel'
import { type BrokerContext, type ChannelHost, type Grant, routeError, type SessionError } from '@warren/session'
import { isShared, permissionKey, sharedQueueName, type TopicSpace } from './names.ts'

/** The answers of a backend to one batch must fit its cache, and a shared subscription needs five. */
const DECIDED_AT_ONCE = 200

export type Decision = Result<readonly Grant[], SessionError>
/** The content of a message that its user may publish. */
export type CheckedContent = Brand<Buffer, 'CheckedContent'>
export type PublishDecision = Result<
  { readonly content: CheckedContent; readonly grants: readonly Grant[] },
  SessionError
>

type Session = Pick<ChannelHost, 'principal' | 'grants'>

export class MqttPermissions {
  readonly #broker: Pick<BrokerContext, 'metadata'>
  readonly #space: TopicSpace
  readonly #session: Session

  constructor(broker: Pick<BrokerContext, 'metadata'>, space: TopicSpace, session: Session) {
    this.#broker = broker
    this.#space = space
    this.#session = session
  }

  /** Calls `done` with the result of `check` once a refusal is final: after a read barrier, or the backend's answers. */
  decide<Outcome extends { readonly ok: boolean }>(check: () => Outcome, done: (outcome: Outcome) => void): void {
    const { principal } = this.#session
    whenSettled(principal, check, (outcome) => {
      if (outcome.ok || principal.permissions !== undefined) done(outcome)
      else this.#broker.metadata.barrier(() => done(check()))
    })
  }

  /** As `decide`, for any number of checks. */
  decideEach<Item>(
    items: readonly Item[],
    check: (item: Item) => Decision,
    done: (decisions: readonly Decision[]) => void,
  ): void {
    const decided: Decision[] = []
    const decideNext = (): void => {
      const batch = items.slice(decided.length, decided.length + DECIDED_AT_ONCE)
      const checkBatch = () => {
        const decisions = batch.map(check)
        return { ok: decisions.every((decision) => decision.ok), decisions }
      }
      if (batch.length === 0) done(decided)
      else {
        this.decide(checkBatch, ({ decisions }) => {
          decided.push(...decisions)
          decideNext()
        })
      }
    }
    decideNext()
  }

  /** For a message that does not pass through a channel: a retained message, a will, or one of a closed connection. */
  checkPublish(content: Buffer, done: (decision: PublishDecision) => void): void {
    this.decide(() => this.#toPublish(content), done)
  }

  /** To create, resume or discard a session. */
  toUseQueue(name: string): Decision {
    return this.#session.grants.check([
      { access: 'configure', kind: 'queue', name },
      { access: 'read', kind: 'queue', name },
    ])
  }

  /** Returns the grants that the subscription has to hold: those to read, as for a consumer of any other protocol. */
  toSubscribe(sessionQueue: string, filter: string): Decision {
    const { exchange } = this.#space
    const name = isShared(filter) ? sharedQueueName(filter) : sessionQueue
    const decision = this.#session.grants.check([
      { access: 'configure', kind: 'queue', name },
      { access: 'read', kind: 'queue', name },
      { access: 'write', kind: 'queue', name },
      { access: 'read', kind: 'exchange', name: exchange },
      { access: 'read', kind: 'topic', name: exchange, routingKey: permissionKey(filter, this.#space) },
    ])
    return decision.ok ? ok(decision.value.filter(({ access }) => access === 'read')) : decision
  }

  #toPublish(content: Buffer): PublishDecision {
    const { vhost, exchange: name } = this.#space
    const { principal, grants } = this.#session
    const { current: metadata } = this.#broker.metadata
    const routingKey = fullRoutingKey(contentRoutingKey(content, 0), exactTopicOf(content, 0, content.length))
    const required: Permission[] = [{ access: 'write', kind: 'exchange', name }]
    if (metadata.exchange(vhost, name)?.type === 'topic')
      required.push({ access: 'write', kind: 'topic', name, routingKey })
    const decision = grants.check(required)
    if (!decision.ok) return decision
    // The exchange may be missing or internal.
    const outcome = publishRefusal(metadata, principal, { vhost, name }, undefined)
    if (outcome !== undefined)
      return fail(routeError({ exchange: name, routingKey, outcome }, { vhost, user: principal.name, principal }))
    return ok({ content: content as CheckedContent, grants: decision.value })
  }
}
