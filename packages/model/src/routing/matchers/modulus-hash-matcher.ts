/** `x-modulus-hash`: the hash of the routing key says which of the bindings gets the message, whatever their own keys are. */
import { bindingIdentity } from '../graph/binding-identity.ts'
import type { BindingNode, Matcher, RouteVisitor } from '../graph/node.ts'
import { hashText } from './text-hash.ts'

export class ModulusHashMatcher implements Matcher {
  readonly ignoresKey = true // Of a message's additional ones.
  readonly isCacheable = true
  /** In an order that does not depend on who came first: nodes that have read a snapshot do not know that. */
  #bindings: BindingNode[] = []

  add(binding: BindingNode): void {
    this.#bindings.push(binding)
    this.#bindings.sort((left, right) => (orderOf(left) < orderOf(right) ? -1 : 1))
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
