/**
 * Messages by group: those that wait stand in a line of their own, in the order of their indexes; those that are out (handed out, or
 * resting) hold their group, for the one consumer that has it.
 *
 * G1 The first of a line may go out when nothing of its group is out, or to whoever has what is out.
 * G2 What comes back goes to its place in the line: so it is next, if nobody holds an earlier one.
 * G3 While one of a group rests, or is somewhere else, nothing of the group goes out.
 *
 * Numbers only but for one object a group, which is used again.
 */
import { assert, MinHeap, NumberMap, PositionTable } from '@warren/kernel'
import type { ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'

export type Holder = QueueConsumer<ConsumerRequest<CreditSource>>

/** Of messages that belong to no group: each is one of its own. */
export const NO_GROUP = 0

/** Flags of a message. `APART`: out, and not at a consumer; `GONE`: it has ended, and is passed over when its turn comes. */
const OUT = 1
const LINED = 2
const GONE = 4
const APART = 8
const FLAG_BITS = 4
/** So many more may be gone than wait, before the line is tidied up. */
const GONE_MAX = 64

export class Group {
  readonly place: number
  key = NO_GROUP
  /** Of the line; 0 when it is empty. */
  first = 0
  last = 0
  /** What came back last: the next one is mostly behind it. */
  back = 0
  waiting = 0
  gone = 0
  out = 0
  /** Of those that are out. */
  apart = 0
  /** The consumer that has what is out, if one has. */
  holder: Holder | undefined = undefined

  constructor(place: number) {
    this.place = place
  }

  /** G1, G3 */
  get isOpen(): boolean {
    return this.out === 0 || (this.apart === 0 && this.holder !== undefined)
  }
}

export class GroupLines {
  /** First messages of groups that may go out. Some may not any more: `next` looks. */
  readonly #open = new MinHeap()
  /** By message: the one behind it, and its group's place with its flags. */
  readonly #links = new PositionTable()
  readonly #groups: Group[] = []
  readonly #free: Group[] = []
  readonly #byKey = new NumberMap()

  /** Groups that have messages here. */
  get count(): number {
    return this.#byKey.size
  }

  /** Of the messages that may go out, the one with the lowest index is its first. */
  next(): Group | undefined {
    for (let top = this.#open.peek(); top !== undefined; top = this.#open.peek()) {
      const group = this.#groupOf(top)
      if (group?.first === top && group.isOpen) return group
      this.#open.pop()
    }
    return undefined
  }

  /** Passes over the group that `next` has found, until it is opened again. */
  passOver(): void {
    this.#open.pop()
  }

  /** Its first message may go out, as far as anybody knows. */
  open(group: Group): void {
    if (group.first !== 0 && group.isOpen) this.#open.push(group.first)
  }

  /** Of the message, if it is here: the group whose first one it is. */
  ledBy(index: number): Group | undefined {
    const group = this.#groupOf(index)
    return group?.first === index ? group : undefined
  }

  keyOf(index: number): number {
    return this.#groupOf(index)?.key ?? NO_GROUP
  }

  has(index: number): boolean {
    return this.#links.has(index)
  }

  /** A message that nobody has had. `key`: an integer, `NO_GROUP` for none. O(1) behind all others of its group. */
  add(index: number, key: number): void {
    const group = this.#groupFor(key)
    group.waiting += 1
    this.#insert(group, index)
    if (group.first === index) this.open(group)
  }

  /** Hands out the first message of the group that `next` has found. Without a holder nobody gets more until it is back. */
  handOut(group: Group, holder: Holder | undefined): void {
    const index = group.first
    this.#open.pop()
    this.#shift(group)
    group.waiting -= 1
    group.out += 1
    group.holder = holder
    if (holder === undefined) group.apart += 1
    this.#links.set(index, 0, metaOf(group, holder === undefined ? OUT | APART : OUT))
    this.open(group)
  }

  /** Somebody takes a message out of the line (G3). */
  pull(index: number): void {
    const group = this.#groupOf(index)
    if (group === undefined) return
    this.#flag(index, OUT | APART, 0)
    group.waiting -= 1
    group.out += 1
    group.apart += 1
  }

  /** A message that is out, and was never in line here (G3). */
  addOut(index: number, key: number): void {
    const group = this.#groupFor(key)
    this.#links.set(index, 0, metaOf(group, OUT | APART))
    group.out += 1
    group.apart += 1
  }

  /** A message that is out is with that consumer, which gets more of its group, unless another active one has that. */
  assign(index: number, holder: Holder): void {
    const group = this.#groupOf(index)
    if (group === undefined || (group.holder?.isActive === true && group.holder !== holder)) return
    const flags = this.#links.takenMeta
    if ((flags & APART) !== 0) group.apart -= 1
    if ((flags & LINED) !== 0) this.#unlink(group, index)
    else this.#links.take(index)
    this.#links.set(index, 0, metaOf(group, OUT))
    group.holder = holder
    this.open(group)
  }

  /** What is out rests now (G3). */
  rest(index: number): void {
    const group = this.#groupOf(index)
    if (group === undefined || (this.#links.takenMeta & APART) !== 0) return
    this.#flag(index, APART, 0)
    group.apart += 1
  }

  /** What was out waits again. */
  giveBack(index: number): void {
    const group = this.#groupOf(index) as Group // It was out.
    const flags = this.#links.takenMeta
    group.waiting += 1
    if ((flags & LINED) === 0) {
      this.#links.take(index)
      this.#insert(group, index)
    } else this.#flag(index, 0, OUT | APART)
    this.#cameHome(group, flags)
  }

  /** Hot. The message has ended, wherever it was. */
  end(index: number): void {
    const group = this.#groupOf(index)
    if (group === undefined) return
    const flags = this.#links.takenMeta
    if ((flags & OUT) === 0) group.waiting -= 1
    if (group.first === index) {
      this.#shift(group)
      this.open(group)
    } else if ((flags & (OUT | LINED)) === OUT) this.#links.take(index)
    else {
      this.#flag(index, GONE, OUT | APART)
      group.gone += 1
    }
    if ((flags & OUT) !== 0) this.#cameHome(group, flags)
    if (group.waiting === 0 && group.out === 0) this.#forget(group)
    else if (group.gone > group.waiting + GONE_MAX) this.#tidy(group)
  }

  #cameHome(group: Group, flags: number): void {
    group.out -= 1
    if ((flags & APART) !== 0) group.apart -= 1
    if (group.out === 0) group.holder = undefined
    this.open(group)
  }

  /** G2. O(1) for those that come back in the order of their indexes, or in the opposite one, before others go out. */
  #insert(group: Group, index: number): void {
    const isLast = group.last !== 0 && group.last < index
    let before = isLast ? group.last : this.#isLined(group.back) && group.back < index ? group.back : 0
    let behind = isLast ? 0 : before === 0 ? group.first : this.#behind(before)
    for (; behind !== 0 && behind < index; behind = this.#behind(behind)) before = behind
    this.#links.set(index, behind, metaOf(group, LINED))
    if (before === 0) group.first = index
    else this.#point(before, index)
    if (behind === 0) group.last = index
    else group.back = index
  }

  #isLined(index: number): boolean {
    return index !== 0 && this.#links.find(index) && (this.#links.takenMeta & LINED) !== 0
  }

  /** Takes a message out of the line. O(messages before it). */
  #unlink(group: Group, index: number): void {
    if (group.first === index) {
      this.#shift(group)
      return
    }
    let before = group.first
    while (this.#behind(before) !== index) before = this.#behind(before)
    this.#point(before, this.#behind(index))
    this.#links.take(index)
    if (group.last === index) group.last = before
  }

  /** Takes the first one out of the line, and those behind it that are gone. */
  #shift(group: Group): void {
    do {
      this.#links.take(group.first)
      group.first = this.#links.takenPosition
      if (group.first === 0) group.last = 0
      else if (this.#links.find(group.first) && (this.#links.takenMeta & GONE) === 0) return
      else group.gone -= 1
    } while (group.first !== 0)
  }

  /** Takes those that are gone out of the line. O(line). */
  #tidy(group: Group): void {
    let before = group.first
    for (let at = this.#behind(before); at !== 0; ) {
      this.#links.find(at)
      const isGone = (this.#links.takenMeta & GONE) !== 0
      const behind = this.#links.takenPosition
      if (isGone) {
        this.#links.take(at)
        this.#point(before, behind)
      } else before = at
      at = behind
    }
    group.last = before
    group.gone = 0
  }

  /** Nothing of it is here but what is gone. */
  #forget(group: Group): void {
    for (let at = group.first; at !== 0; at = this.#links.takenPosition) this.#links.take(at)
    if (group.key !== NO_GROUP) this.#byKey.delete(group.key)
    group.first = 0
    group.last = 0
    group.back = 0
    group.gone = 0
    group.holder = undefined
    this.#free.push(group)
  }

  #groupFor(key: number): Group {
    const known = key === NO_GROUP ? undefined : this.#byKey.get(key)
    if (known !== undefined) return this.#groups[known] as Group // It was put there.
    let group = this.#free.pop()
    if (group === undefined) {
      group = new Group(this.#groups.length)
      this.#groups.push(group)
    }
    group.key = key
    if (key !== NO_GROUP) this.#byKey.set(key, group.place)
    return group
  }

  /** The facts of its link are in the table's `taken` fields. */
  #groupOf(index: number): Group | undefined {
    return this.#links.find(index) ? this.#groups[this.#links.takenMeta >>> FLAG_BITS] : undefined
  }

  #behind(index: number): number {
    assert(this.#links.find(index), 'whoever stands in a line has a link')
    return this.#links.takenPosition
  }

  #point(index: number, behind: number): void {
    this.#links.take(index)
    this.#links.set(index, behind, this.#links.takenMeta)
  }

  #flag(index: number, added: number, removed: number): void {
    this.#links.take(index)
    this.#links.set(index, this.#links.takenPosition, ((this.#links.takenMeta & ~removed) | added) >>> 0)
  }
}

function metaOf(group: Group, flags: number): number {
  return ((group.place << FLAG_BITS) | flags) >>> 0
}
