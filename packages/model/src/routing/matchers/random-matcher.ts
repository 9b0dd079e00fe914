/** `x-random`: any of the bindings gets the message, whatever the keys are. */
import type { BindingNode, Matcher, RouteVisitor } from '../graph/node.ts'
import { SlotList } from '../graph/slot-list.ts'
import { mixBits } from './text-hash.ts'

export class RandomMatcher implements Matcher {
  readonly ignoresKey = true
  readonly isCacheable = false
  readonly #list = new SlotList<BindingNode>()
  /** What comes out is no part of the replicated state: only the node that publishes asks. */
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

  match(_key: string, visitor: RouteVisitor): void {
    visitor.decidesAnew()
    this.#draws += 1
    const { items } = this.#list
    const chosen = items[mixBits(this.#draws) % items.length]
    if (chosen !== undefined) visitor.reach(chosen.target)
  }
}
