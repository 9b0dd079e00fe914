/** The condition `clocks`: a machine boots with a clock that is wrong by hours or years, and NTP corrects it later. */
import { present, type Random } from '@warren/kernel'
import type { SimProcess } from '../../process/sim-process.ts'
import { drawCondition } from '../../world/conditions.ts'
import type { World } from '../../world/world.ts'

const ORDINARY_SHARE = 0.2
const HOUR_MS = 3_600_000
const YEAR_MS = 365 * 24 * HOUR_MS
const HOUR_ERRORS_MS = [-2 * HOUR_MS, 2 * HOUR_MS]
const ERRORS_MS = [...HOUR_ERRORS_MS, Number.NEGATIVE_INFINITY, -YEAR_MS, YEAR_MS]
/** A machine without a hardware clock starts in 1970, and has been up for this long. */
const EARLIEST_WALL_MS = 60_000
/** Each step excuses the messages that exist at the time, so a run has few. */
const WRONG_BOOTS_MAX = 4
const WRONG_BOOT_CHANCE = 0.5
/** Long enough for the node to begin its replication sessions, and to store messages. */
export const CORRECTION_MS_MAX = 4_000

export class WrongClocks {
  readonly counts = { correctedClocks: 0 }
  /** For a workload whose checks rely on lifetimes of days, which a step of a year may end early. */
  isLimitedToHours = false
  /** The machines whose clocks are always right. */
  readonly spared = new Set<string>()
  readonly #world: World
  readonly #wrong = new Set<SimProcess>()
  #random: Random | undefined = undefined
  #wrongBoots = 0

  constructor(world: World) {
    this.#world = world
  }

  get isDrawn(): boolean {
    return this.#random !== undefined
  }

  get areCorrected(): boolean {
    return this.#wrong.size === 0
  }

  /** Call before the cluster forms. */
  draw(): void {
    this.#random = drawCondition(this.#world.seed, 'clocks', ORDINARY_SHARE)
  }

  /** Call at each start of each process. */
  booted(process: SimProcess): void {
    const [world, random] = [this.#world, this.#random]
    if (random === undefined || this.#wrong.has(process) || this.#wrongBoots === WRONG_BOOTS_MAX) return
    if (random.next() >= WRONG_BOOT_CHANCE || this.spared.has(process.name)) return

    const errors = this.isLimitedToHours ? HOUR_ERRORS_MS : ERRORS_MS
    const errorMs = Math.max(present(errors[random.below(errors.length)]), EARLIEST_WALL_MS - process.wallMs())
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
