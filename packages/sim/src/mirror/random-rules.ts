/** What queues are told at random: by the arguments of their declaration, and by policies, which change. A third of all runs has none of it. */
import { type FieldTable, longstr } from '@warren/codec'
import type { World } from '../world/world.ts'
import { GROUP_HEADER } from './checks/groups.ts'

/** Dead letters go to several queues there. */
export const LETTERS_EXCHANGE = 'letters'
/** Longer than any run: it must not end early. */
const LONG_TTL_MS = 600_000
/** More than any run drops: all of it is to be there at the end. */
const RETAINED_BYTES = 10_000_000
/** Of what is published, if the run has times to live. */
const TIMED_CHANCE = 0.25

type Rules = Readonly<Record<string, string | number>>

export class RandomRules {
  readonly #world: World
  readonly #queues: readonly string[]
  readonly #hasAny: boolean
  readonly #byPolicy = new Map<string, Rules>()
  /** All nodes know of all that a queue can be told. */
  hasNewest = false
  /** In force no more: what is left over is to come out of the queues. */
  isOver = false
  /** Messages are published again: a letter for each refusal would be one message too many. */
  isRepeating = false

  constructor(world: World, queues: readonly string[]) {
    this.#world = world
    this.#queues = queues
    this.#hasAny = world.chance(0.67)
  }

  /** Of a new queue. */
  arguments(queue: string): FieldTable {
    if (!this.#hasAny) return []
    const hasGroups = this.hasNewest && this.#world.chance(0.25)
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

  /** Mostly what it was before. */
  policy(queue: string): Rules {
    if (!this.#hasAny || this.isOver) return {}
    const known = this.#byPolicy.get(queue)
    if (known !== undefined && this.#world.chance(0.7)) return known
    const rules = this.#draw(queue, 0.08)
    this.#byPolicy.set(queue, rules)
    return rules
  }

  /** Of a message. */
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
    if (this.hasNewest && this.#world.chance(chance * 2)) {
      rules['delayed-retry-type'] = this.#world.pick(['all', 'all', 'failed', 'returned']) ?? ''
      rules['delayed-retry-min'] = 1 + random.below(150)
      if (has()) rules['delayed-retry-multiplier'] = 1 + random.below(3)
      rules['delayed-retry-max'] = 150 + random.below(600)
    }
    // Whoever publishes anew picks any queue, and one that keeps what another has dropped takes all there is.
    if (this.hasNewest && !this.isRepeating && this.#world.chance(chance * 2))
      rules['retain-dropped-bytes'] = RETAINED_BYTES
    if (this.#world.chance(chance * 2)) {
      const isOne = this.#world.chance(0.7)
      rules['dead-letter-exchange'] = isOne ? '' : LETTERS_EXCHANGE
      // Round in a circle, to itself, or to a queue that is not there.
      rules['dead-letter-routing-key'] = this.#world.pick([...this.#queues, ...this.#queues, queue, 'nowhere']) ?? ''
    }
    return rules
  }

  #ttlMs(): number {
    return this.#world.chance(0.3) ? LONG_TTL_MS : 40 + this.#world.random.below(this.#world.chance(0.5) ? 200 : 2_500)
  }
}
