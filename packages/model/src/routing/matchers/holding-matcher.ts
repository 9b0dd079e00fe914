/**
 * `x-delayed-message` and `x-transactional` hold a message back in their internal queue, and route it by their bindings
 * when it is released.
 */
import type { QueueName } from '@warren/kernel'
import { isDelayed } from '../delay/delay-headers.ts'
import type { BindingNode, Matcher, QueueNode, RouteVisitor } from '../graph/node.ts'

/** Whether the exchange holds the message back. `hasQueue`: its internal queue exists. */
type HoldRule = (visitor: RouteVisitor, hasQueue: boolean) => boolean

export function holdUntilDue(visitor: RouteVisitor, hasQueue: boolean): boolean {
  const headers = visitor.headers()
  return hasQueue && isDelayed((name) => headers.get(name))
}

export function holdUntilCommitted(visitor: RouteVisitor): boolean {
  return visitor.isCommitted !== true
}

export class HoldingMatcher implements Matcher {
  readonly ignoresKey: boolean
  readonly isCacheable = false
  /** The matcher for `x-delayed-type` or `x-transactional-type`. */
  readonly #bindings: Matcher
  readonly #queues: ReadonlyMap<QueueName, QueueNode>
  readonly #own: QueueName
  readonly #holds: HoldRule

  constructor(bindings: Matcher, queues: ReadonlyMap<QueueName, QueueNode>, own: QueueName, holds: HoldRule) {
    this.ignoresKey = bindings.ignoresKey
    this.#bindings = bindings
    this.#queues = queues
    this.#own = own
    this.#holds = holds
  }

  add(binding: BindingNode): void {
    this.#bindings.add(binding)
  }

  remove(binding: BindingNode): void {
    this.#bindings.remove(binding)
  }

  discard(): void {
    this.#bindings.discard?.()
  }

  bindings(): readonly BindingNode[] {
    return this.#bindings.bindings()
  }

  match(key: string, visitor: RouteVisitor): void {
    const own = this.#queues.get(this.#own)
    if (!this.#holds(visitor, own !== undefined)) this.#bindings.match(key, visitor)
    else if (own !== undefined) visitor.reach(own)
  }
}
