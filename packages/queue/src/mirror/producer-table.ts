/**
 * Deduplicates publishes that a node resends because their outcome is unknown. A producer is one incarnation of a
 * publishing node, and it numbers its publishes to each queue without gaps. The leader owns the table, and each mirror
 * has a copy.
 *
 * SEQUENCE-1 A sequence is *taken* only if this replica has the message, or a leader that had it has settled it, or has
 * discarded it as a duplicate or by a filter.
 * SEQUENCE-2 A sequence is *new* only if it was not accepted by any leader since epoch `since` whose messages this
 * replica inherited.
 * SEQUENCE-3 Every other sequence is *unknown*: rejected, or no longer tracked.
 *
 * A producer's sequences arrive in ascending order, so a sequence that a leader skipped is never accepted later.
 *
 * After recovery from disk, logged publishes are taken (SEQUENCE-1: their note follows the messages in the log). All
 * other earlier publishes are unknown, because their leader's epoch is before `since`.
 */
import { type ProducerNote, producerKey } from './producer-note.ts'

export type SequenceFate = 'new' | 'taken' | 'unknown'

/**
 * One change of the leader. The new leader had followed the leader of `epoch` without gaps, and no later one. So of the
 * messages of those leaders, every one up to `lastIndex` is present or settled, and none beyond it.
 */
export interface Inheritance {
  readonly epoch: number
  readonly lastIndex: number
}

/** Each move takes several round trips, so only a stalled node forwards its messages this many moves late. */
const INHERITANCES_MAX = 1_000
/** A queue becomes dormant long after the forwarding has ended, and its memory must not grow with its moves. */
const PACKED_INHERITANCES_MAX = 8
const NO_INHERITANCES: readonly Inheritance[] = []

/**
 * Only rejected publishes cause gaps, and sequences before the oldest run become unknown (SEQUENCE-3). A queue at its
 * length limit can begin a run in every turn, and the runs must reach back to the oldest unanswered publish. The
 * mirrors receive all runs again after a duplicate or filtered publish, which rules out a far higher limit.
 */
const RUNS_MAX = 64
/** Every turn logs its producers' runs, and a packed table has no unanswered publish, so both keep fewer. */
const STORED_RUNS_MAX = 16

type PackedRuns = readonly [highest: number, firsts: readonly number[], lasts: readonly number[]]
type PackedProducer = readonly [node: string, incarnation: number, number: number, all: PackedRuns, logged: PackedRuns]
/** JSON writes an infinite `since` as null. */
type PackedTable = readonly [
  since: number | null,
  lastNumber: number,
  inheritedText: string,
  producers: readonly PackedProducer[],
  recovered: readonly ProducerNote[],
]

/** The accepted sequences, as ascending runs. */
export class Runs {
  /** The first and last sequence of each run. */
  readonly firsts: number[] = []
  readonly lasts: number[] = []
  highest = 0
  readonly #countMax: number

  constructor(countMax: number) {
    this.#countMax = countMax
  }

  /** Hot path. */
  take(sequence: number): void {
    if (sequence <= this.highest) return
    const run = this.lasts.length - 1
    if (run >= 0 && this.lasts[run] === sequence - 1) this.lasts[run] = sequence
    else this.add(sequence, sequence)
    this.highest = sequence
  }

  /** The run must be above all existing runs. */
  add(first: number, last: number): void {
    this.firsts.push(first)
    this.lasts.push(last)
    if (this.firsts.length > this.#countMax) {
      this.firsts.shift()
      this.lasts.shift()
    }
    this.highest = Math.max(this.highest, last)
  }

  pack(): PackedRuns {
    return [this.highest, this.firsts.slice(-STORED_RUNS_MAX), this.lasts.slice(-STORED_RUNS_MAX)]
  }

  static unpack([highest, firsts, lasts]: PackedRuns, countMax: number): Runs {
    const runs = new Runs(countMax)
    runs.highest = highest
    runs.firsts.push(...firsts)
    runs.lasts.push(...lasts)
    return runs
  }
}

export class Producer {
  readonly node: string
  readonly incarnation: number
  /** A short identifier for the wire, unique within this queue's table. */
  readonly number: number
  /** The key of the producer's note, which is logged in every turn with a publish. */
  readonly key: string
  /** A sequence was taken without a message, so the mirrors cannot derive the runs from the messages. */
  hasSkipped = false
  #runs = new Runs(RUNS_MAX)
  /** The logged sequences. The others become unknown after a restart. */
  #logged = new Runs(STORED_RUNS_MAX)
  #isNoted = true

  constructor(node: string, incarnation: number, number: number) {
    this.node = node
    this.incarnation = incarnation
    this.number = number
    this.key = producerKey(this)
  }

  /** The highest sequence received. */
  get highest(): number {
    return this.#runs.highest
  }
  get firsts(): readonly number[] {
    return this.#runs.firsts
  }
  get lasts(): readonly number[] {
    return this.#runs.lasts
  }

  fateOf(sequence: number): SequenceFate {
    const { firsts, lasts, highest } = this.#runs
    if (sequence > highest) return 'new'
    for (let run = firsts.length - 1; run >= 0; run -= 1) {
      if (sequence > (lasts[run] as number)) return 'unknown' // run < length.
      if (sequence >= (firsts[run] as number)) return 'taken'
    }
    return 'unknown'
  }

  /** Whether the sequence is in a gap that the table still tracks. */
  isInGap(sequence: number): boolean {
    const { firsts } = this.#runs
    // The log and a packed table drop the runs beyond `STORED_RUNS_MAX`.
    const isTracked = firsts.length < STORED_RUNS_MAX || sequence > (firsts[0] as number) // `firsts` is not empty.
    return isTracked && this.fateOf(sequence) === 'unknown'
  }

  /** As `take`, for a publish that adds no message to the queue. */
  skip(sequence: number, isLogged: boolean): void {
    this.hasSkipped ||= sequence > this.highest
    this.take(sequence, isLogged)
  }

  /** Hot path. Records that the queue has accepted the message. */
  take(sequence: number, isLogged: boolean): void {
    this.#runs.take(sequence)
    if (!isLogged) return
    this.#logged.take(sequence)
    this.#isNoted = false
  }

  /** Returns a note for the log if a logged message was accepted since the last call. */
  takeChangedNote(): ProducerNote | undefined {
    if (this.#isNoted) return undefined
    this.#isNoted = true
    const { node, incarnation, number } = this
    const { highest, firsts, lasts } = this.#logged
    return { node, incarnation, number, highest, firsts, lasts }
  }

  /** Takes over the logged sequences that this replica recorded for the same producer under another number. */
  logged(before: Producer): void {
    this.#logged = before.#logged
  }

  /** The run must be above all existing runs. */
  addRun(first: number, last: number): void {
    this.#runs.add(first, last)
  }

  /** Ensures that no sequence up to `highest` counts as new. */
  raise(highest: number): void {
    this.#runs.highest = Math.max(this.#runs.highest, highest)
  }

  pack(): PackedProducer {
    return [this.node, this.incarnation, this.number, this.#runs.pack(), this.#logged.pack()]
  }

  unpack(all: PackedRuns, logged: PackedRuns): void {
    this.#runs = Runs.unpack(all, RUNS_MAX)
    this.#logged = Runs.unpack(logged, STORED_RUNS_MAX)
  }

  /** Restores the sequences that were accepted before a restart. */
  resume(note: ProducerNote): void {
    for (const runs of [this.#runs, this.#logged]) {
      // Both arrays have the same length.
      for (const [run, first] of note.firsts.entries()) runs.add(first, note.lasts[run] as number)
    }
  }
}

export class ProducerTable {
  /** See SEQUENCE-2. Infinity while nothing is known. */
  since: number
  /** The latest changes of the leader, oldest first, since the last one whose new leader had gaps. */
  inherited = NO_INHERITANCES
  readonly #byName = new Map<string, Producer>()
  readonly #byNumber = new Map<number, Producer>()
  /** Producers from the log that have not published since the recovery. */
  readonly #recovered = new Map<string, ProducerNote>()
  #lastNumber = 0

  constructor(since: number) {
    this.since = since
  }

  /** Restores a table from the result of `pack`. */
  static unpack(packed: string): ProducerTable {
    const [since, lastNumber, inheritedText, producers, recovered] = JSON.parse(packed) as PackedTable // From `pack`.
    const table = new ProducerTable(since ?? Number.POSITIVE_INFINITY)
    table.inheritedText = inheritedText
    for (const [node, incarnation, number, all, logged] of producers) {
      table.add(node, incarnation, number).unpack(all, logged)
    }
    for (const note of recovered) table.recover(note)
    table.#lastNumber = lastNumber
    return table
  }

  /** The whole table in a tenth of its memory, for a dormant queue or replica. Log the changed notes first. */
  pack(): string {
    const producers = Array.from(this.producers(), (producer) => producer.pack())
    const recovered = [...this.#recovered.values()]
    const inherited = textOf(this.inherited.slice(-PACKED_INHERITANCES_MAX))
    const packed: PackedTable = [this.since, this.#lastNumber, inherited, producers, recovered]
    return JSON.stringify(packed)
  }

  /** `inherited` as pairs of numbers, which are separated by spaces. */
  get inheritedText(): string {
    return textOf(this.inherited)
  }
  set inheritedText(text: string) {
    const pairs = text.matchAll(/(\d+) (\d+)/g)
    this.inherited = Array.from(pairs, ([, epoch, index]) => ({ epoch: Number(epoch), lastIndex: Number(index) }))
  }

  get size(): number {
    return this.#byName.size
  }

  /** In the order of arrival. */
  producers(): Iterable<Producer> {
    return this.#byName.values()
  }

  find(node: string, incarnation: number): Producer | undefined {
    return this.#byName.get(nameOf(node, incarnation))
  }

  withNumber(number: number): Producer | undefined {
    return this.#byNumber.get(number)
  }

  /** Returns the producer, adding it if necessary. */
  admit(node: string, incarnation: number): Producer {
    return this.find(node, incarnation) ?? this.add(node, incarnation, this.#lastNumber + 1)
  }

  /** Adds or replaces a producer, under the number that the leader assigned. */
  add(node: string, incarnation: number, number: number): Producer {
    const producer = new Producer(node, incarnation, number)
    const name = nameOf(node, incarnation)
    const recovered = this.#recovered.get(name)
    if (recovered !== undefined) producer.resume(recovered)
    const replaced = this.#byName.get(name)
    if (replaced !== undefined) producer.logged(replaced)
    this.#recovered.delete(name)
    this.#byName.set(name, producer)
    this.#byNumber.set(number, producer)
    this.#lastNumber = Math.max(this.#lastNumber, number)
    return producer
  }

  /** Remembers a note that was read from the log. */
  recover(note: ProducerNote): void {
    this.#recovered.set(nameOf(note.node, note.incarnation), note)
  }

  /**
   * This replica becomes the leader. `epoch` is that of the leader that it has followed without gaps, or 0 if it may lack
   * any message. In that case the earlier changes of the leader say nothing about its messages either.
   */
  promote(epoch: number, lastIndex: number): void {
    this.inherited = epoch === 0 ? NO_INHERITANCES : [...this.inherited, { epoch, lastIndex }].slice(-INHERITANCES_MAX)
  }

  /** The change of the leader that has ended or skipped `epoch`. Undefined if this leader may have gaps since then. */
  inheritanceOf(epoch: number): Inheritance | undefined {
    return this.inherited.findLast((each) => each.epoch <= epoch)
  }

  /** Removes the producers whose incarnation has ended, and reports each so that its note can be deleted. */
  prune(
    isOver: (node: string, incarnation: number) => boolean,
    forgotten: (producer: Pick<Producer, 'node' | 'incarnation'>) => void,
  ): void {
    for (const [name, producer] of this.#byName) {
      if (!isOver(producer.node, producer.incarnation)) continue
      this.#byName.delete(name)
      this.#byNumber.delete(producer.number)
      forgotten(producer)
    }
    for (const [name, note] of this.#recovered) {
      if (!isOver(note.node, note.incarnation)) continue
      this.#recovered.delete(name)
      forgotten(note)
    }
  }

  /**
   * Derives a mirror's table from this table of the leader while the mirror still lacks messages. A sequence is taken
   * if both tables have it (SEQUENCE-1), and unknown if only the leader has it (SEQUENCE-2).
   */
  sharedWith(own: ProducerTable): ProducerTable {
    const shared = new ProducerTable(this.since)
    for (const theirs of this.producers()) {
      const producer = shared.add(theirs.node, theirs.incarnation, theirs.number)
      const known = own.find(theirs.node, theirs.incarnation)
      producer.raise(theirs.highest)
      if (known === undefined) continue
      addCommonRuns(producer, theirs, known)
      for (const each of [producer, theirs]) each.logged(known)
    }
    shared.#lastNumber = this.#lastNumber
    return shared
  }
}

function addCommonRuns(into: Producer, a: Producer, b: Producer): void {
  let [i, j] = [0, 0]
  while (i < a.firsts.length && j < b.firsts.length) {
    const first = Math.max(a.firsts[i] as number, b.firsts[j] as number) // i, j < length.
    const [lastOfA, lastOfB] = [a.lasts[i] as number, b.lasts[j] as number]
    if (first <= Math.min(lastOfA, lastOfB)) into.addRun(first, Math.min(lastOfA, lastOfB))
    if (lastOfA <= lastOfB) i += 1
    else j += 1
  }
}

function textOf(inherited: readonly Inheritance[]): string {
  return inherited.map(({ epoch, lastIndex }) => `${epoch} ${lastIndex}`).join(' ')
}

function nameOf(node: string, incarnation: number): string {
  return `${incarnation} ${node}`
}
