/** Temporary cuts in one or both directions: of one link, of one member, or between two halves of the cluster. */
import type { SimNetwork } from '../network/sim-network.ts'
import type { World } from '../world/world.ts'

interface MemberCutsOptions {
  readonly network: SimNetwork
  readonly names: () => readonly string[]
}

const PAUSE_MS_MAX = 6_000
/** A short cut is rarely detected. */
const SHORT_MS_MAX = 1_500
/** A long cut can outlast both detection and the decision to continue alone. */
const LONG_MS_MAX = 15_000

export class MemberCuts {
  cuts = 0
  readonly #world: World
  readonly #options: MemberCutsOptions
  #isOver = false

  constructor(world: World, options: MemberCutsOptions) {
    this.#world = world
    this.#options = options
  }

  start(): void {
    this.#world.schedule(this.#world.between(0, PAUSE_MS_MAX), () => {
      if (this.#isOver) return
      this.#cutSome()
      this.start()
    })
  }

  /** Restores all links. */
  end(): void {
    this.#isOver = true
    this.#options.network.healAll()
  }

  #cutSome(): void {
    const world = this.#world
    const names = this.#options.names()
    const one = world.pick(names)
    const other = world.pick(names.filter((name) => name !== one))
    if (one === undefined || other === undefined) return
    const kind = world.pick(['link', 'isolate', 'isolate', 'halves'] as const)
    const left =
      kind === 'halves' ? names.filter((name) => name === one || (name !== other && world.chance(0.5))) : [one]
    const right = kind === 'link' ? [other] : names.filter((name) => !left.includes(name))
    const ms = world.between(50, world.chance(0.5) ? SHORT_MS_MAX : LONG_MS_MAX)
    const isOneWay = world.chance(0.2)
    world.note('cut', left, isOneWay ? 'to' : 'from', right, ms.toFixed(0))
    this.cuts += 1
    for (const a of left) {
      for (const b of right) {
        this.#cut(a, b, ms)
        if (!isOneWay) this.#cut(b, a, ms)
      }
    }
  }

  #cut(from: string, to: string, ms: number): void {
    const { network } = this.#options
    network.cut(from, to)
    this.#world.schedule(ms, () => network.heal(from, to))
  }
}
