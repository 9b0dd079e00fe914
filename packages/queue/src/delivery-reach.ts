/**
 * The delivery watermarks of a queue. Messages of one priority are first delivered in index order, so one index per
 * priority shows for every message whether a consumer may have received it.
 *
 * The host records the watermarks in the log and on the mirrors, so that `redelivered` is correct after a restart or a
 * failover. A message above the limit of its priority is withheld until the host has recorded a watermark that covers
 * it.
 *
 * A selector skips messages, which its deliveries then cover too. `closeGaps` moves the watermarks back below them.
 */
const EVERYTHING = Number.POSITIVE_INFINITY

/** A plain array takes a quarter of a short typed array's memory. The first `fill` makes V8 store it as doubles. */
function filled(length: number, value: number): number[] {
  return new Array<number>(length).fill(EVERYTHING).fill(value)
}

export class DeliveryReach {
  /** No message above this index is delivered, whatever its watermark. Finite while deliveries wait for replication. */
  ceiling = EVERYTHING
  /** The highest delivered index of each priority. */
  #reached: number[]
  #limits: number[]
  #isLimited = false
  /** The watermarks from before a selector skipped a message. Undefined if none was skipped. */
  #beforeGaps: number[] | undefined = undefined

  /** `levels` is the number of priorities, which start at 0. A plain queue has one. */
  constructor(levels: number) {
    this.#reached = filled(levels, 0)
    this.#limits = filled(levels, EVERYTHING)
  }

  get isLimited(): boolean {
    return this.#isLimited
  }

  /** False if `allows` is true for every message. */
  get mayWithhold(): boolean {
    return this.#isLimited || this.ceiling !== EVERYTHING
  }

  /** True if the watermarks may cover messages that a selector has only skipped. */
  get hasGaps(): boolean {
    return this.#beforeGaps !== undefined
  }

  /** A lower bound for the watermarks of all priorities, also after `closeGaps`. */
  get lowest(): number {
    return this.#reached.length === 1 ? ((this.#beforeGaps ?? this.#reached)[0] as number) : 0
  }

  /** Returns the highest delivered index of the priority. */
  reached(priority: number): number {
    return this.#reached[priority] as number
  }

  /** Hot path. */
  advance(index: number, priority: number): void {
    if (index > (this.#reached[priority] as number)) this.#reached[priority] = index
  }

  /** Call before a delivery that may overtake an undelivered message. */
  openGap(): void {
    this.#beforeGaps ??= this.#reached.slice()
  }

  /** Restores the watermarks from before `openGap`. The caller must record the later deliveries individually. */
  closeGaps(): void {
    this.#reached = this.#beforeGaps ?? this.#reached
    this.#beforeGaps = undefined
  }

  /** Hot path. */
  allows(index: number, priority: number): boolean {
    return index <= (this.#limits[priority] as number) && index <= this.ceiling
  }

  /** True if the message may have been delivered. A priority above the maximum counts as the maximum. */
  covers(index: number, priority: number): boolean {
    return index <= (this.#reached[Math.min(priority, this.#reached.length - 1)] as number)
  }

  /** Returns `covers` for the present watermarks, which a later change of the priorities does not affect. */
  presentCover(): (index: number, priority: number) => boolean {
    const reached = this.#reached.slice()
    return (index, priority) => index <= (reached[Math.min(priority, reached.length - 1)] as number)
  }

  /** Returns the number of indexes between the watermark and the limit. */
  left(priority: number): number {
    return (this.#limits[priority] as number) - (this.#reached[priority] as number)
  }

  /**
   * Changes the number of priorities. Each one starts at the highest previous watermark, and so do the limits, if set.
   */
  reshape(levels: number): void {
    const reached = Math.max(...this.#reached)
    this.#beforeGaps = undefined
    this.#reached = filled(levels, reached)
    this.#limits = filled(levels, this.#isLimited ? reached : EVERYTHING)
  }

  /** Removes all limits. */
  free(): void {
    this.#limits.fill(EVERYTHING)
    this.#isLimited = false
  }

  /** Withholds all first deliveries. */
  hold(): void {
    for (let level = 0; level < this.#limits.length; level += 1) this.#limits[level] = this.reached(level)
    this.#isLimited = true
  }

  /** Withholds redeliveries too, because other replicas may have lower watermarks than this one. */
  holdAll(): void {
    this.#limits.fill(0)
    this.#isLimited = true
  }

  /** Raises the limit of `priority` to `index`. No limit falls below its watermark or its previous finite value. */
  limitTo(index: number, priority: number): void {
    for (let level = 0; level < this.#limits.length; level += 1) {
      this.#limits[level] = this.#limitWith(level, index, priority)
    }
    this.#isLimited = true
  }

  /** Marks every message up to `index` as possibly delivered. */
  coverAll(index: number): void {
    this.#beforeGaps = undefined
    for (let level = 0; level < this.#reached.length; level += 1) this.advance(index, level)
  }

  /** Serialises the limits that `limitTo` would set, as `priority:index` words for `read`. Omits limits of 0. */
  textWith(index: number, priority: number): string {
    const words: string[] = []
    for (let level = 0; level < this.#limits.length; level += 1) {
      const limit = this.#limitWith(level, index, priority)
      if (limit > 0) words.push(`${level}:${limit}`)
    }
    return words.join(' ')
  }

  /** Serialises the watermarks in the format of `textWith`. */
  exactText(): string {
    const words: string[] = []
    for (const [level, index] of this.#reached.entries()) if (index > 0) words.push(`${level}:${index}`)
    return words.join(' ')
  }

  /** Raises the watermarks to those that an earlier leader recorded. Ignores words in another format. */
  read(text: string): void {
    for (const word of text.split(' ')) {
      const [priority, index] = word.split(':')
      if (index !== undefined && Number(priority) < this.#reached.length) this.advance(Number(index), Number(priority))
    }
  }

  #limitWith(level: number, index: number, priority: number): number {
    const limit = this.#isLimited ? (this.#limits[level] as number) : 0
    return Math.max(limit, this.#reached[level] as number, level === priority ? index : 0)
  }
}
