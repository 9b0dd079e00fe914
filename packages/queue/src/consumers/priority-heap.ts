/** A binary heap whose items store their own slot, so that adding and removing any item are O(log n). */

export interface Prioritized {
  readonly priority: number
  /** Orders the items of one priority, lowest first. */
  readonly serial: number
  /** The item's slot in `PriorityHeap.items`. Only the heap writes it. */
  slot: number
}

export class PriorityHeap<Item extends Prioritized> {
  /** The first item has the highest priority. The others are in no useful order. */
  readonly items: Item[] = []

  add(item: Item): void {
    this.items.push(item)
    this.#moveUp(item, this.items.length - 1)
  }

  /** The item must be in the heap. */
  remove(item: Item): void {
    const last = this.items.pop()
    if (last === undefined || last === item) return
    this.#moveUp(last, item.slot)
    this.#moveDown(last)
  }

  #moveUp(item: Item, from: number): void {
    let slot = from
    while (slot > 0) {
      const parentSlot = (slot - 1) >>> 1
      const parent = this.items[parentSlot] as Item // parentSlot < slot.
      if (!precedes(item, parent)) break
      this.#put(parent, slot)
      slot = parentSlot
    }
    this.#put(item, slot)
  }

  #moveDown(item: Item): void {
    for (;;) {
      const { slot } = item
      const left = this.items[2 * slot + 1]
      const right = this.items[2 * slot + 2]
      const child = left !== undefined && right !== undefined && precedes(right, left) ? right : left
      if (child === undefined || !precedes(child, item)) return
      this.#put(item, child.slot)
      this.#put(child, slot)
    }
  }

  #put(item: Item, slot: number): void {
    this.items[slot] = item
    item.slot = slot
  }
}

function precedes(one: Prioritized, other: Prioritized): boolean {
  return one.priority === other.priority ? one.serial < other.serial : one.priority > other.priority
}
