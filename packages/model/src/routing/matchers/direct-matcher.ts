/** Exact match of the routing key. */
import { present } from '@warren/kernel'

import type { BindingNode, Matcher, RouteVisitor } from '../graph/node.ts'
import { SlotList } from '../graph/slot-list.ts'

export class DirectMatcher implements Matcher {
  readonly ignoresKey = false
  readonly isCacheable = true
  readonly #byKey = new Map<string, SlotList<BindingNode>>()

  add(binding: BindingNode): void {
    const key = binding.record.routingKey
    const list = this.#byKey.get(key)
    if (list === undefined) this.#byKey.set(key, new SlotList(binding))
    else list.add(binding)
  }

  remove(binding: BindingNode): void {
    const key = binding.record.routingKey
    const list = present(this.#byKey.get(key))
    list.remove(binding)
    if (list.items.length === 0) this.#byKey.delete(key)
  }

  bindings(): readonly BindingNode[] {
    return [...this.#byKey.values()].flatMap((list) => list.items)
  }

  match(key: string, visitor: RouteVisitor): void {
    const list = this.#byKey.get(key)
    if (list !== undefined) visitor.reachAll(list)
  }
}
