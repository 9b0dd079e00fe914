/** The condition `clocks`: a machine boots with a clock that is wrong by hours or years, and NTP corrects it later. */
import { present, type Random } from '@warren/kernel'
import type { SimProcess } from '../../process/sim-process.ts'
import { drawCondition } from '../../world/conditions.ts'
import type { World } from '../../world/world.ts'

const ORDINARY_SHARE = 0
const HOUR_MS = 3_600_000
const YEAR_MS = 365 * 24 * HOUR_MS
const ERRORS_MS = [-30 * YEAR_MS, -YEAR_MS, -2 * HOUR_MS, 2 * HOUR_MS, 9 * HOUR_MS, YEAR_MS]
/** Each step excuses the messages that exist at the time, so a run has few. */
const WRONG_BOOTS_MAX = 4
const WRONG_BOOT_CHANCE = 0.5
/** Long enough for the node to begin its replication sessions, and to store messages. */
const CORRECTION_MS_MAX = 4_000

export class WrongClocks {
  readonly counts = { correctedClocks: 0 }
  readonly #world: World
  readonly #wrong = new Set<SimProcess>()
  #random: Random | undefined = undefined
  #wrongBoots = 0

  constructor(world: World) {
    this.#world = world
  }

  /** Call before the cluster forms. */
  draw(): void {
    this.#random = drawCondition(this.#world.seed, 'clocks', ORDINARY_SHARE)
  }

  /** Call at each start of each process. */
  booted(process: SimProcess): void {
    const [world, random] = [this.#world, this.#random]
    if (random === undefined || this.#wrong.has(process) || this.#wrongBoots === WRONG_BOOTS_MAX) return
    if (random.next() >= WRONG_BOOT_CHANCE) return

    const errorMs = present(ERRORS_MS[random.below(ERRORS_MS.length)])
    this.#wrongBoots += 1
    this.#wrong.add(process)
    world.note('clock is wrong', process.name, errorMs)
    process.stepWallClock(errorMs)
    world.schedule(random.below(CORRECTION_MS_MAX), () => {
      world.note('clock is corrected', process.name)
      process.stepWallClock(-errorMs)
      this.#wrong.delete(process)
      this.counts.correctedClocks += 1
    })
  }
}
