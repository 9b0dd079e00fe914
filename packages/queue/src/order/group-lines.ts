/**
 * The messages of each message group. A group's ready messages form a linked list (its line) in index order. Messages
 * that are *out* (unacked or delayed) lock the group to the consumer that holds it.
 *
 * ORDER-1 The first message of a line may be delivered if no message of its group is out, or else only to the group's
 * holder.
 * ORDER-2 A requeued message returns to its position in the line, so it precedes all later messages of its group.
 * ORDER-3 No message of a group is delivered while one of them is delayed, or is out without a consumer.
 * ORDER-4 A selector may take a message from the middle of a line, under the condition of ORDER-1. That message stays
 * linked until it reaches the head, where it is unlinked, so the first message of an open line is always ready.
 *
 * Messages are stored as numbers. The only objects are the groups, which are pooled.
 */
import { assert, MinHeap, NumberMap, PositionTable } from '@warren/kernel'
import type { ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'

export type Holder = QueueConsumer<ConsumerRequest<CreditSource>>

/** The key of ungrouped messages. Each of them forms a group of its own. */
export const NO_GROUP = 0

/** Message flags. `APART`: out, but not at a consumer. `GONE`: ended, but still linked; it is skipped at the head. */
const OUT = 1
const LINED = 2
const GONE = 4
const APART = 8
const FLAG_BITS = 4
/** A line is compacted when its ended messages outnumber its ready ones by more than this. */
const GONE_MAX = 64

export class Group {
  readonly slot: number
  key = NO_GROUP
  /** The first and last index of the line, or 0 if it is empty. */
  first = 0
  last = 0
  /** The most recently requeued index. The next requeue usually belongs after it, so the search starts here. */
  back = 0
  waiting = 0
  gone = 0
  out = 0
  /** The number of messages that are out but not at a consumer. */
  apart = 0
  /** The consumer that has the group's unacked messages, if any. */
  holder: Holder | undefined = undefined

  constructor(slot: number) {
    this.slot = slot
  }

  /** Whether the group's first message may be delivered: none is out, or all that are out are with its holder. */
  get isOpen(): boolean {
    return this.out === 0 || (this.apart === 0 && this.holder !== undefined)
  }
}

export class GroupLines {
  /** The first indexes of the deliverable groups. `next` discards stale entries. */
  #open = new MinHeap()
  /** For each message: the next index in its line (as position), and its group's slot with its flags (as meta). */
  readonly #links = new PositionTable()
  readonly #groups: Group[] = []
  readonly #free: Group[] = []
  readonly #byKey = new NumberMap()

  /** The number of groups that have messages. */
  get count(): number {
    return this.#byKey.size
  }

  /** Returns the deliverable group whose first message has the lowest index. */
  next(): Group | undefined {
    for (let top = this.#open.peek(); top !== undefined; top = this.#open.peek()) {
      const group = this.#groupOf(top)
      if (group?.first === top && group.isOpen) return group
      this.#open.pop()
    }
    return undefined
  }

  /** Skips the group that `next` returned until `open` is called for it. */
  skip(): void {
    this.#open.pop()
  }

  /** Makes the group a candidate for `next` if its first message is deliverable. */
  open(group: Group): void {
    if (group.first !== 0 && group.isOpen) this.#open.push(group.first)
  }

  /** Returns the group whose line starts with this message, if any. */
  ledBy(index: number): Group | undefined {
    const group = this.#groupOf(index)
    return group?.first === index ? group : undefined
  }

  find(index: number): Group | undefined {
    return this.#groupOf(index)
  }

  /** Like `open`, for the group with this key, if it has messages. */
  openKey(key: number): void {
    const slot = this.#byKey.get(key)
    if (slot !== undefined) this.open(this.#groups[slot] as Group) // `#byKey` contains only valid slots.
  }

  /** The number of groups that have ever had messages at the same time. */
  get capacity(): number {
    return this.#groups.length
  }

  /** Discards the stale candidates of `next`, and ends every `skip`. O(capacity). */
  reopenAll(): void {
    this.#open = new MinHeap()
    for (const group of this.#groups) this.open(group)
  }

  keyOf(index: number): number {
    return this.#groupOf(index)?.key ?? NO_GROUP
  }

  has(index: number): boolean {
    return this.#links.has(index)
  }

  /** Adds a message that was never delivered. `key` is an integer or `NO_GROUP`. O(1) at the end of the line. */
  add(index: number, key: number): void {
    const group = this.#groupFor(key)
    group.waiting += 1
    this.#insert(group, index)
    if (group.first === index) this.open(group)
  }

  /**
   * Delivers the first message of the group that `next` returned. Without a holder, the group is blocked until that
   * message is settled.
   */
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

  /** ORDER-4. Delivers any ready message of an open group. */
  take(group: Group, index: number, holder: Holder): void {
    if (group.first === index) {
      this.#shift(group)
      this.#links.set(index, 0, metaOf(group, OUT))
    } else this.#flag(index, OUT, 0)
    group.waiting -= 1
    group.out += 1
    group.holder = holder
    this.open(group)
  }

  /** Marks a ready message as out without a consumer (ORDER-3). */
  pull(index: number): void {
    const group = this.#groupOf(index)
    if (group === undefined) return
    this.#flag(index, OUT | APART, 0)
    group.waiting -= 1
    group.out += 1
    group.apart += 1
  }

  /** Adds a message that is already out (ORDER-3). */
  addOut(index: number, key: number): void {
    const group = this.#groupFor(key)
    this.#links.set(index, 0, metaOf(group, OUT | APART))
    group.out += 1
    group.apart += 1
  }

  /**
   * Assigns a message that is out to the consumer, which becomes the group's holder unless another active consumer is.
   */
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

  /** Marks a message that is out as delayed (ORDER-3). */
  markDelayed(index: number): void {
    const group = this.#groupOf(index)
    if (group === undefined || (this.#links.takenMeta & APART) !== 0) return
    this.#flag(index, APART, 0)
    group.apart += 1
  }

  /** Makes a message ready again that was out, or that has ended and is still linked. */
  giveBack(index: number): void {
    const group = this.#groupOf(index) as Group // A message that is out has a link.
    const flags = this.#links.takenMeta
    group.waiting += 1
    if ((flags & GONE) !== 0) {
      this.#flag(index, 0, GONE) // It is not the first of its line, so the group's state does not change.
      group.gone -= 1
      return
    }

    if ((flags & LINED) === 0) {
      this.#links.take(index)
      this.#insert(group, index)
    } else this.#flag(index, 0, OUT | APART)
    this.#releaseOut(group, flags)
  }

  /** Hot path. Removes a message in any state. */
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
    if ((flags & OUT) !== 0) this.#releaseOut(group, flags)
    if (group.waiting === 0 && group.out === 0) this.#forget(group)
    else if (group.gone > group.waiting + GONE_MAX) this.#tidy(group)
  }

  #releaseOut(group: Group, flags: number): void {
    group.out -= 1
    if ((flags & APART) !== 0) group.apart -= 1
    if (group.out === 0) group.holder = undefined
    this.open(group)
  }

  /** ORDER-2. O(1) for consecutive requeues in ascending or descending index order. */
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

  /** Removes a message from its line. O(messages before it). */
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

  /** Removes the first message of the line, and the following ones that have ended or are at a consumer (ORDER-4). */
  #shift(group: Group): void {
    const links = this.#links
    links.take(group.first)
    group.first = links.takenPosition
    while (group.first !== 0) {
      const index = group.first
      links.find(index)
      const isGone = (links.takenMeta & GONE) !== 0
      if (!isGone && (links.takenMeta & (OUT | APART)) !== OUT) return
      links.take(index)
      group.first = links.takenPosition
      if (isGone) group.gone -= 1
      else links.set(index, 0, metaOf(group, OUT))
    }
    group.last = 0
  }

  /** Removes all ended messages from the line. O(line). */
  #tidy(group: Group): void {
    let before = group.first
    for (let at = this.#behind(before); at !== 0;) {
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

  /** Returns a group to the pool. Its line contains only ended messages. */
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
    if (known !== undefined) return this.#groups[known] as Group // `#byKey` contains only valid slots.
    let group = this.#free.pop()
    if (group === undefined) {
      group = new Group(this.#groups.length)
      this.#groups.push(group)
    }
    group.key = key
    if (key !== NO_GROUP) this.#byKey.set(key, group.slot)
    return group
  }

  /** Leaves the message's link in the `taken` fields of `#links`. */
  #groupOf(index: number): Group | undefined {
    return this.#links.find(index) ? this.#groups[this.#links.takenMeta >>> FLAG_BITS] : undefined
  }

  #behind(index: number): number {
    assert(this.#links.find(index), 'every message in a line has a link')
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
  return ((group.slot << FLAG_BITS) | flags) >>> 0
}
