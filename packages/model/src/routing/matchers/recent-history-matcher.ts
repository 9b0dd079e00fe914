/**
 * `x-recent-history`: every binding gets every message, and so does a queue of the exchange's own, which keeps the last ones for bindings to
 * come (broker's binding-history.ts). That queue is no binding: it keeps no message from the alternate exchange, and no exchange alive.
 */
import type { QueueName } from '@warren/kernel'
import { isBelowMinimum } from '../../schema/quorum.ts'
import type { BindingNode, Matcher, QueueNode, RouteVisitor } from '../graph/node.ts'
import { SlotList } from '../graph/slot-list.ts'

const NO_STORE = 'x-recent-history-no-store'

export class RecentHistoryMatcher implements Matcher {
  readonly ignoresKey = true
  readonly isCacheable = false
  readonly #list = new SlotList<BindingNode>()
  readonly #queues: ReadonlyMap<QueueName, QueueNode>
  readonly #history: QueueName

  constructor(queues: ReadonlyMap<QueueName, QueueNode>, history: QueueName) {
    this.#queues = queues
    this.#history = history
  }

  add(binding: BindingNode): void {
    this.#list.add(binding)
  }

  remove(binding: BindingNode): void {
    this.#list.remove(binding)
  }

  bindings(): readonly BindingNode[] {
    return [...this.#list.items]
  }

  match(_key: string, visitor: RouteVisitor): void {
    visitor.reachAll(this.#list)
    const value = visitor.headers().get(NO_STORE)
    if (value?.type === 'bool' && value.value) return
    const history = this.#queues.get(this.#history)
    // Where it cannot be kept it is forgotten: publishers are not refused for that.
    if (history !== undefined && history.record.state === 'running' && !isBelowMinimum(history.record)) {
      visitor.reachAside(history)
    }
  }
}
