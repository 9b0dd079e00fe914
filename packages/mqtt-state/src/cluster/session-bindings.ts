/** The bindings of one persistent MQTT session by filter, so that a change does not have to read all of them. */

import { type BindingRecord, type Command, isExactSubscription, isSameBinding, type QueueRecord } from '@warren/model'
import type { BrokerContext } from '@warren/session'
import type { MqttSubscription } from '../rules/contract.ts'
import { bindingFor, type TopicSpace } from '../rules/names.ts'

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

  load(filter: string, binding: BindingRecord): void {
    this.#byFilter.set(filter, this.#byFilter.get(filter)?.concat(binding) ?? [binding])
    if (isExactSubscription(binding, this.#queue)) return
    this.#byKey ??= new Set()
    this.#byKey.add(filter)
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
    const obsolete: BindingRecord[] = []
    for (const filter of new Set(filters)) {
      const binding = wanted.get(filter)
      const others = this.#byFilter.get(filter)?.filter((each) => binding === undefined || !isSame(each, binding)) ?? []
      for (const other of others) obsolete.push(other)
      if (binding !== undefined) this.#byFilter.set(filter, [...others, binding])
    }

    const exists = (binding: BindingRecord): boolean => this.#broker.metadata.current.hasBinding(binding)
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
        const { current: metadata } = this.#broker.metadata
        for (const [filter, binding] of wanted) this.#byFilter.set(filter, [metadata.findBinding(binding) ?? binding])
      },
    }
  }
}

function isSame(one: BindingRecord, other: BindingRecord): boolean {
  return one.destination.name === other.destination.name && isSameBinding(one, other)
}
