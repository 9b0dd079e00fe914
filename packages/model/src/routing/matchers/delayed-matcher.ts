/**
 * `x-delayed-message` routes a delayed message to its internal queue, and to its bindings when the delay has expired.
 */
import type { QueueName } from '@warren/kernel'
import { isDelayed } from '../delay/delay-headers.ts'
import type { BindingNode, Matcher, QueueNode, RouteVisitor } from '../graph/node.ts'

export class DelayedMatcher implements Matcher {
  readonly ignoresKey: boolean
  readonly isCacheable = false
  /** The matcher for `x-delayed-type`. */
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
    const headers = visitor.headers()
    const own = isDelayed((name) => headers.get(name)) ? this.#queues.get(this.#own) : undefined
    if (own === undefined) this.#bindings.match(key, visitor)
    else visitor.reach(own)
  }
}
