/** An unordered list whose items store their own position, so that adding and removing are O(1). */
export class SlotList<Item extends { slot: number }> {
  readonly items: Item[]

  /**
   * Passing the first item allocates exactly one slot, where a first `push` would allocate 17. Most lists never get a
   * second.
   */
  constructor(first?: Item) {
    this.items = first === undefined ? [] : [first]
    if (first !== undefined) first.slot = 0
  }

  add(item: Item): void {
    item.slot = this.items.length
    this.items.push(item)
  }

  remove(item: Item): void {
    const last = this.items.pop()
    if (last === undefined || last === item) return
    this.items[item.slot] = last
    last.slot = item.slot
  }
}
