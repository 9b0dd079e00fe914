/** The default exchange: every queue is bound by its name, without a binding. */

import { assert, type QueueName } from '@warren/kernel'
import { servedResource } from '../../schema/names.ts'
import type { BindingNode, Matcher, QueueNode, RouteVisitor } from '../graph/node.ts'

interface NamedQueues {
  queue(name: QueueName): QueueNode | undefined
}

export class DefaultMatcher implements Matcher {
  readonly ignoresKey = false
  readonly isCacheable = false // Queues come and go without a new version of the bindings.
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
    const queue = this.#queues.queue(key as QueueName) // A look-up only: any text may be asked for.
    // An exchange's internal queue forwards its messages, so publishing to it would bypass the exchange's permissions.
    if (queue !== undefined && servedResource(key)?.kind !== 'exchange') visitor.reach(queue)
  }
}
