/** Things in no particular order, each knowing its slot: adding and removing are O(1) whatever the length. */
export class SlotList<Item extends { slot: number }> {
  readonly items: Item[]

  /** Most lists of a large table never get a second item; an array that grows from none has room for seventeen. */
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
