/** Random queue arguments and changing policies. A third of the runs has none. */
import { type FieldTable, longstr } from '@warren/codec'
import type { World } from '../world/world.ts'
import { GROUP_HEADER } from './checks/groups.ts'

/** This exchange routes dead-lettered messages to several queues. */
export const DEAD_LETTER_EXCHANGE = 'letters'
/** This is longer than any run, so such a message must never expire. */
const LONG_TTL_MS = 600_000
/** This is more than any run drops, so all dropped messages must be retained. */
const RETAINED_BYTES = 10_000_000
/** The share of messages with a TTL, in runs that use TTLs. */
const TIMED_CHANCE = 0.25

type Rules = Readonly<Record<string, string | number>>

export class RandomRules {
  readonly #world: World
  readonly #queues: readonly string[]
  readonly #hasAny: boolean
  readonly #byPolicy = new Map<string, Rules>()
  /** The rules no longer apply, so that the queues can be drained. */
  isOver = false
  /** Messages are published repeatedly. Dead-lettering each refusal would create an extra message. */
  isRepeating = false

  constructor(world: World, queues: readonly string[]) {
    this.#world = world
    this.#queues = queues
    this.#hasAny = world.chance(0.67)
  }

  /** The arguments of a new queue. */
  arguments(queue: string): FieldTable {
    if (!this.#hasAny) return []
    const hasGroups = this.#world.chance(0.25)
    const order = hasGroups ? { 'message-group-key': GROUP_HEADER } : { 'max-priority': 3 }
    const rules: Rules = {
      ...this.#draw(queue, 0.25),
      ...(hasGroups || this.#world.chance(0.3) ? order : {}),
      ...(this.#world.chance(0.1) ? { expires: 300 + this.#world.random.below(1_500) } : {}),
    }
    return Object.entries(rules).map(([name, value]) => ({
      name: `x-${name}`,
      value: typeof value === 'string' ? longstr(value) : { type: 'long', value },
    }))
  }

  /** A policy that is mostly the same as the previous one. */
  policy(queue: string): Rules {
    if (!this.#hasAny || this.isOver) return {}
    const known = this.#byPolicy.get(queue)
    if (known !== undefined && this.#world.chance(0.7)) return known
    const rules = this.#draw(queue, 0.08)
    this.#byPolicy.set(queue, rules)
    return rules
  }

  /** The properties of a message. */
  properties(): { readonly priority?: number; readonly expiration?: string; readonly group?: string } {
    if (!this.#hasAny) return {}
    const priority = this.#world.random.below(8)
    const expiration = this.#world.chance(TIMED_CHANCE) ? { expiration: String(this.#ttlMs()) } : {}
    const group = this.#world.chance(0.8) ? { group: String(this.#world.random.below(4)) } : {}
    return { ...(priority > 4 ? {} : { priority }), ...expiration, ...group }
  }

  #draw(queue: string, chance: number): Rules {
    const { random } = this.#world
    const rules: Record<string, string | number> = {}
    const has = (): boolean => this.#world.chance(chance)
    if (has()) rules['message-ttl'] = this.#ttlMs()
    if (has()) rules['max-length'] = random.below(this.#world.chance(0.5) ? 10 : 100)
    if (has()) rules['max-length-bytes'] = random.below(10_000)
    if (has()) rules['overflow'] = this.#world.pick(['drop-head', 'reject-publish', 'reject-publish-dlx']) ?? ''
    if (this.isRepeating && rules['overflow'] === 'reject-publish-dlx') rules['overflow'] = 'reject-publish'
    if (has()) rules['delivery-limit'] = random.below(4)
    if (this.#world.chance(chance * 2)) {
      rules['delayed-retry-type'] = this.#world.pick(['all', 'all', 'failed', 'returned']) ?? ''
      rules['delayed-retry-min'] = 1 + random.below(150)
      if (has()) rules['delayed-retry-multiplier'] = 1 + random.below(3)
      rules['delayed-retry-max'] = 150 + random.below(600)
    }
    // A repeated publish picks any queue, and a queue that retains dropped messages accepts all of them.
    if (!this.isRepeating && this.#world.chance(chance * 2)) rules['retain-dropped-bytes'] = RETAINED_BYTES
    if (this.#world.chance(chance * 2)) {
      const isOne = this.#world.chance(0.7)
      rules['dead-letter-exchange'] = isOne ? '' : DEAD_LETTER_EXCHANGE
      // The route may form a cycle, lead to the queue itself, or lead to a missing queue.
      rules['dead-letter-routing-key'] = this.#world.pick([...this.#queues, ...this.#queues, queue, 'nowhere']) ?? ''
    }
    return rules
  }

  #ttlMs(): number {
    return this.#world.chance(0.3) ? LONG_TTL_MS : 40 + this.#world.random.below(this.#world.chance(0.5) ? 200 : 2_500)
  }
}
