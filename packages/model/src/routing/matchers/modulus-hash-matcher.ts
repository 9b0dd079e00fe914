/** `x-modulus-hash` selects one binding by the hash of the routing key. Binding keys are ignored. */
import type { BindingNode, Matcher, RouteVisitor } from '../graph/node.ts'
import { hashText } from './text-hash.ts'

export class ModulusHashMatcher implements Matcher {
  readonly ignoresKey = true // CC and BCC do not apply.
  readonly isCacheable = true
  /**
   * Sorted by destination, because a snapshot does not preserve the order in which one exchange's bindings were
   * created. Changes are collected until the list is needed, so that each of a long series is O(1).
   */
  #sorted: BindingNode[] = []
  readonly #added = new Set<BindingNode>()
  readonly #removed = new Set<BindingNode>()

  add(binding: BindingNode): void {
    if (!this.#removed.delete(binding)) this.#added.add(binding)
  }

  remove(binding: BindingNode): void {
    if (!this.#added.delete(binding)) this.#removed.add(binding)
    if (2 * this.#removed.size > this.#sorted.length) this.#dropRemoved()
  }

  bindings(): readonly BindingNode[] {
    if (this.#removed.size > 0) this.#dropRemoved()
    if (this.#added.size > 0) this.#mergeAdded()
    return this.#sorted
  }

  match(key: string, visitor: RouteVisitor): void {
    const bindings = this.bindings()
    const chosen = bindings[hashText(key) % bindings.length]
    if (chosen !== undefined) visitor.reach(chosen.target)
  }

  #dropRemoved(): void {
    this.#sorted = this.#sorted.filter((binding) => !this.#removed.has(binding))
    this.#removed.clear()
  }

  #mergeAdded(): void {
    const added = Array.from(this.#added, (binding) => ({ binding, order: orderOf(binding) }))
    added.sort((one, other) => (one.order < other.order ? -1 : 1))
    this.#added.clear()

    const merged: BindingNode[] = []
    let taken = 0
    for (const { binding, order } of added) {
      for (const slot = this.#slotOf(order); taken < slot; taken += 1) merged.push(this.#sorted[taken] as BindingNode)
      merged.push(binding)
    }
    this.#sorted = merged.concat(this.#sorted.slice(taken))
  }

  #slotOf(order: string): number {
    let [low, high] = [0, this.#sorted.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      const binding = this.#sorted[middle] as BindingNode // Within bounds.
      if (orderOf(binding) < order) low = middle + 1
      else high = middle
    }
    return low
  }
}

function orderOf({ record, identity }: BindingNode): string {
  const { kind, name } = record.destination
  return `${kind} ${name.length} ${name} ${identity}`
}
