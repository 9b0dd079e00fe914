/** The default exchange, to which every queue is implicitly bound by its name. */

import { assert, type QueueName } from '@warren/kernel'
import { roleOf } from '../../schema/names.ts'
import type { BindingNode, Matcher, QueueNode, RouteVisitor } from '../graph/node.ts'

interface NamedQueues {
  queue(name: QueueName): QueueNode | undefined
}

export class DefaultMatcher implements Matcher {
  readonly ignoresKey = false
  readonly isCacheable = false // Declaring or deleting a queue does not change the topology's version.
  readonly #queues: NamedQueues
  constructor(queues: NamedQueues) {
    this.#queues = queues
  }

  add(): void {
    assert(false, 'nothing binds to the default exchange')
  }

  remove(): void {
    assert(false, 'nothing binds to the default exchange')
  }

  bindings(): readonly BindingNode[] {
    return []
  }

  match(key: string, visitor: RouteVisitor): void {
    const queue = this.#queues.queue(key as QueueName) // Only used for a lookup.
    // An exchange's internal queue forwards its messages, so publishing to it would bypass the exchange's permissions.
    if (queue !== undefined && roleOf(key).isRoutable) visitor.reach(queue)
  }
}
