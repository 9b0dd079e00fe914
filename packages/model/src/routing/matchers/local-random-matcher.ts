/** `x-local-random`: routes a message to one random bound queue whose leader is on the node that received it. */
import type { LocalBindingProblem } from '../../schema/domain-error.ts'
import type { QueueRecord } from '../../schema/record.ts'
import type { BindingNode, Matcher, RouteTarget, RouteVisitor } from '../graph/node.ts'
import { SlotList } from '../graph/slot-list.ts'
import { mixBits } from './text-hash.ts'

export class LocalRandomMatcher implements Matcher {
  readonly ignoresKey = true
  readonly isCacheable = false
  readonly #list = new SlotList<BindingNode>()
  /** Not part of the replicated state: only the publishing node draws. */
  #draws = 0

  add(binding: BindingNode): void {
    this.#list.add(binding)
  }

  remove(binding: BindingNode): void {
    this.#list.remove(binding)
  }

  bindings(): readonly BindingNode[] {
    return [...this.#list.items]
  }

  /** Reservoir sampling: each local queue is equally likely, and no list is allocated per message. */
  match(_key: string, visitor: RouteVisitor): void {
    visitor.decidesAnew()
    const { items } = this.#list
    let chosen: RouteTarget | undefined
    let candidates = 0
    for (let i = 0; i < items.length; i += 1) {
      const { target } = items[i] as BindingNode // Within bounds.
      if (target.kind !== 'queue' || target.record.leader !== visitor.localNode) continue
      candidates += 1
      this.#draws += 1
      if (mixBits(this.#draws) % candidates === 0) chosen = target
    }
    if (chosen !== undefined) visitor.reach(chosen)
  }
}

/** RabbitMQ's rule: only classic queues can be bound, and only with an empty key. */
export function invalidLocalBinding(key: string, queue: QueueRecord | undefined): LocalBindingProblem | undefined {
  if (key !== '') return 'nonEmptyKey'
  if (queue === undefined) return 'notQueue'
  return queue.settings.type === 'classic' ? undefined : 'notClassic'
}
