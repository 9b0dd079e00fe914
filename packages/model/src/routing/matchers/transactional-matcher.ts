/** `x-transactional` routes every publish to its internal queue, and a committed message to its bindings. */
import type { QueueName } from '@warren/kernel'
import type { BindingNode, Matcher, QueueNode, RouteVisitor } from '../graph/node.ts'

export class TransactionalMatcher implements Matcher {
  readonly ignoresKey: boolean
  readonly isCacheable = false
  /** The matcher for `x-transactional-type`. */
  readonly #bindings: Matcher
  readonly #queues: ReadonlyMap<QueueName, QueueNode>
  readonly #own: QueueName

  constructor(bindings: Matcher, queues: ReadonlyMap<QueueName, QueueNode>, own: QueueName) {
    this.ignoresKey = bindings.ignoresKey
    this.#bindings = bindings
    this.#queues = queues
    this.#own = own
  }

  add(binding: BindingNode): void {
    this.#bindings.add(binding)
  }

  remove(binding: BindingNode): void {
    this.#bindings.remove(binding)
  }

  bindings(): readonly BindingNode[] {
    return this.#bindings.bindings()
  }

  match(key: string, visitor: RouteVisitor): void {
    if (visitor.isCommitted === true) {
      this.#bindings.match(key, visitor)
      return
    }
    visitor.markUncacheable() // The headers of each publish must be validated.
    const own = this.#queues.get(this.#own)
    if (own !== undefined) visitor.reach(own)
  }
}
