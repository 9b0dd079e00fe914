/** The bindings of one persistent MQTT session by filter, so that a change does not have to read all of them. */

import { type BindingRecord, bindingIdentity, type Command, isExactSubscription, type QueueRecord } from '@warren/model'
import type { BrokerContext } from '@warren/session'
import type { MqttSubscription } from '../rules/contract.ts'
import { bindingFor, subscriptionOf, type TopicSpace } from '../rules/names.ts'

export class SessionBindings {
  readonly #broker: Pick<BrokerContext, 'metadata'>
  readonly #space: TopicSpace
  readonly #queue: QueueRecord
  /** Those that the session had when it was resumed, and those that were proposed since. Some may not exist. */
  readonly #byFilter = new Map<string, readonly BindingRecord[]>()
  /** The filters whose binding matches by its key, because RabbitMQ or another protocol created it. */
  #byKey: Set<string> | undefined = undefined

  constructor(broker: Pick<BrokerContext, 'metadata'>, space: TopicSpace, queue: QueueRecord) {
    this.#broker = broker
    this.#space = space
    this.#queue = queue
  }

  load(bindings: readonly BindingRecord[]): void {
    for (const binding of bindings) {
      const { filter } = subscriptionOf(binding, this.#space)
      this.#byFilter.set(filter, (this.#byFilter.get(filter) ?? []).concat(binding))
      if (isExactSubscription(binding, this.#queue)) continue
      this.#byKey ??= new Set()
      this.#byKey.add(filter)
    }
  }

  matchesByKey(filter: string): boolean {
    return this.#byKey?.has(filter) === true
  }

  /**
   * Replaces the bindings of `filters` by those of `subscriptions`. `next` returns the command for that, or undefined if
   * the metadata needs no change. `applied` must follow once it does not.
   */
  replace(
    filters: readonly string[],
    subscriptions: readonly MqttSubscription[],
  ): { next(): Command | undefined; applied(): void } {
    const wanted = new Map(subscriptions.map((each) => [each.filter, bindingFor(this.#space, this.#queue, each)]))
    const wantedKeys = new Set(Array.from(wanted.values(), keyOf))
    const isObsolete = (binding: BindingRecord): boolean => !wantedKeys.has(keyOf(binding))
    const obsolete = [...new Set(filters)].flatMap((filter) => this.#byFilter.get(filter) ?? []).filter(isObsolete)
    const exists = (binding: BindingRecord): boolean => this.#broker.metadata.metadata.hasBinding(binding)
    for (const [filter, binding] of wanted)
      this.#byFilter.set(filter, [...(this.#byFilter.get(filter) ?? []).filter(isObsolete), binding])
    return {
      next: () => {
        const changes = [
          ...obsolete.filter(exists).map((each) => ({ kind: 'unbind', ...each }) as const),
          ...[...wanted.values()].filter((each) => !exists(each)).map((each) => ({ kind: 'bind', ...each }) as const),
        ]
        return changes.length === 0 ? undefined : { kind: 'changeBindings', changes }
      },
      applied: () => {
        for (const filter of filters) {
          this.#byKey?.delete(filter)
          this.#byFilter.delete(filter)
        }
        // The session retains the metadata's record instead of a copy.
        const { metadata } = this.#broker.metadata
        for (const [filter, binding] of wanted) this.#byFilter.set(filter, [metadata.findBinding(binding) ?? binding])
      },
    }
  }
}

function keyOf(binding: BindingRecord): string {
  return `${binding.destination.name}\0${bindingIdentity(binding)}`
}
