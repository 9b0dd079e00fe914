/** Matches an exchange's MQTT subscriptions by MQTT's rules, and leaves its other bindings to the exchange's type. */
import { present } from '@warren/kernel'
import type { BindingNode, Matcher, RouteVisitor } from '../graph/node.ts'
import { SlotList } from '../graph/slot-list.ts'
import { FilterIndex } from './filter-index.ts'
import { isExactSubscription, subscribedLevels } from './subscription-bindings.ts'

/** A session's binding for such a filter only records that it is a member of the group, whose queue gets the messages. */
const SHARE = '$share/'
/** The `matcherEntry` of the bindings that are not left to the exchange's type. */
const AMONG_SUBSCRIPTIONS = Symbol('subscription')

/** The heap memory of a subscription's binding, with its arguments, its identity and its entry in the index. */
export function subscriptionBindingBytes(filter: string): number {
  return (filter.includes('.') ? 2_300 : 1_700) + 8 * filter.length
}

/** The MQTT subscriptions of one vhost. */
export class SubscriptionTotals {
  /** The number of persistent sessions by shared subscription, whose text is in the form of `mqttLevels`. */
  readonly members = new Map<string, number>()

  count(filter: string, change: number): void {
    if (!filter.startsWith(SHARE)) return
    const members = (this.members.get(filter) ?? 0) + change
    if (members === 0) this.members.delete(filter)
    else this.members.set(filter, members)
  }
}

export class SubscriptionMatcher implements Matcher {
  readonly ignoresKey: boolean
  readonly isCacheable: boolean
  readonly #others: Matcher
  readonly #totals: SubscriptionTotals
  /** Most exchanges never have either. */
  #filters: FilterIndex<SlotList<BindingNode>> | undefined = undefined
  #members: FilterIndex<SlotList<BindingNode>> | undefined = undefined

  constructor(others: Matcher, totals: SubscriptionTotals) {
    this.ignoresKey = others.ignoresKey
    this.isCacheable = others.isCacheable
    this.#others = others
    this.#totals = totals
  }

  add(binding: BindingNode): void {
    const { record, target } = binding
    if (target.kind !== 'queue' || !isExactSubscription(record, target.known)) {
      this.#others.add(binding)
      return
    }
    const filter = subscribedLevels(record)
    this.#filters ??= new FilterIndex()
    this.#members ??= new FilterIndex()
    const index = filter.startsWith(SHARE) ? this.#members : this.#filters
    const bindings = index.get(filter)
    if (bindings === undefined) index.set(filter, new SlotList(binding))
    else bindings.add(binding)
    binding.matcherEntry = AMONG_SUBSCRIPTIONS
    this.#totals.count(filter, 1)
  }

  remove(binding: BindingNode): void {
    if (binding.matcherEntry !== AMONG_SUBSCRIPTIONS) {
      this.#others.remove(binding)
      return
    }
    const filter = subscribedLevels(binding.record)
    const index = present(filter.startsWith(SHARE) ? this.#members : this.#filters)
    const bindings = present(index.get(filter))
    bindings.remove(binding)
    if (bindings.items.length === 0) index.delete(filter)
    this.#totals.count(filter, -1)
  }

  discard(): void {
    for (const { items } of this.#members?.values() ?? [])
      this.#totals.count(subscribedLevels(present(items[0]).record), -items.length)
  }

  bindings(): readonly BindingNode[] {
    const lists = [this.#filters, this.#members].flatMap((index) => index?.values() ?? [])
    return this.#others.bindings().concat(lists.flatMap(({ items }) => items))
  }

  match(key: string, visitor: RouteVisitor): void {
    this.#others.match(key, visitor)
    if (this.#filters === undefined) return
    for (const bindings of this.#filters.matching(key, visitor.exactTopic)) visitor.reachAll(bindings)
  }
}
