/** The exchange types that ignore the routing key and keep their bindings in one list. They differ in how they choose. */
import type { QueueName } from '@warren/kernel'
import { isBelowMinimum } from '../../schema/quorum.ts'
import type { BindingNode, Matcher, QueueNode, RouteTarget, RouteVisitor } from '../graph/node.ts'
import { SlotList } from '../graph/slot-list.ts'
import { mixBits } from './text-hash.ts'

const NO_STORE = 'x-recent-history-no-store'

type Choose = (bindings: SlotList<BindingNode>, visitor: RouteVisitor) => void

export class ListMatcher implements Matcher {
  readonly ignoresKey = true
  readonly isCacheable: boolean
  readonly #list = new SlotList<BindingNode>()
  readonly #choose: Choose | undefined

  /** Without `choose` every binding matches, as in a fanout exchange. */
  constructor(choose?: Choose) {
    this.isCacheable = choose === undefined
    this.#choose = choose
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
    if (this.#choose === undefined) visitor.reachAll(this.#list)
    else this.#choose(this.#list, visitor)
  }
}

/** `x-random`: one binding at random. The draws are not replicated state, because only the publishing node routes. */
export function randomChoice(): Choose {
  let draws = 0
  return ({ items }, visitor) => {
    visitor.markUncacheable()
    draws += 1
    const chosen = items[mixBits(draws) % items.length]
    if (chosen !== undefined) visitor.reach(chosen.target)
  }
}

/** `x-local-random`: one random queue that the publishing node leads. Reservoir sampling needs no list per message. */
export function localRandomChoice(): Choose {
  let draws = 0
  return ({ items }, visitor) => {
    visitor.markUncacheable()
    let chosen: RouteTarget | undefined
    let candidates = 0
    for (let i = 0; i < items.length; i += 1) {
      const { target } = items[i] as BindingNode // Within bounds.
      if (target.kind !== 'queue' || !visitor.isLocal(target.record.leader)) continue
      candidates += 1
      draws += 1
      if (mixBits(draws) % candidates === 0) chosen = target
    }
    if (chosen !== undefined) visitor.reach(chosen)
  }
}

/**
 * `x-recent-history`: every binding, and the internal queue `name`, which keeps the last messages for future bindings.
 * That queue is not a binding: it neither keeps a message from the alternate exchange nor an auto-delete exchange alive.
 */
export function allAndHistory(queues: ReadonlyMap<QueueName, QueueNode>, name: QueueName): Choose {
  return (bindings, visitor) => {
    visitor.reachAll(bindings)
    const value = visitor.headers().get(NO_STORE)
    if (value?.type === 'bool' && value.value) return
    const history = queues.get(name)
    // An unavailable history queue is skipped, so that it does not make publishes fail.
    if (history?.record.state === 'running' && !isBelowMinimum(history.record)) visitor.reachAside(history)
  }
}
