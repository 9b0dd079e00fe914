/** `x-modulus-hash` selects one binding by the hash of the routing key. Binding keys are ignored. */
import { bindingIdentity } from '../graph/binding-identity.ts'
import type { BindingNode, Matcher, RouteVisitor } from '../graph/node.ts'
import { hashText } from './text-hash.ts'

export class ModulusHashMatcher implements Matcher {
  readonly ignoresKey = true // CC and BCC do not apply.
  readonly isCacheable = true
  /**
   * Sorted by destination, because a snapshot does not preserve the order in which one exchange's bindings were
   * created.
   */
  #bindings: BindingNode[] = []

  add(binding: BindingNode): void {
    const order = orderOf(binding)
    let [low, high] = [0, this.#bindings.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (orderOf(this.#bindings[middle] as BindingNode) < order)
        low = middle + 1 // Within bounds.
      else high = middle
    }
    this.#bindings.splice(low, 0, binding)
  }

  remove(binding: BindingNode): void {
    this.#bindings = this.#bindings.filter((other) => other !== binding)
  }

  bindings(): readonly BindingNode[] {
    return this.#bindings
  }

  match(key: string, visitor: RouteVisitor): void {
    const chosen = this.#bindings[hashText(key) % this.#bindings.length]
    if (chosen !== undefined) visitor.reach(chosen.target)
  }
}

function orderOf({ record }: BindingNode): string {
  const { kind, name } = record.destination
  return `${kind} ${name.length} ${name} ${bindingIdentity(record)}`
}
