/**
 * The bindings from one exchange, as a list. Its matcher has the same bindings, but in the order of their keys, and
 * visiting them in that order misses the CPU cache so often that it takes three times as long.
 */
export class OutboundBindings<Binding extends { outboundSlot: number }> {
  #items: Binding[] = []

  get size(): number {
    return this.#items.length
  }

  add(binding: Binding): void {
    binding.outboundSlot = this.#items.length
    this.#items.push(binding)
  }

  delete(binding: Binding): void {
    const last = this.#items.pop()
    if (last === undefined || last === binding) return
    this.#items[binding.outboundSlot] = last
    last.outboundSlot = binding.outboundSlot
  }

  /** Removes and returns all bindings, in no particular order. */
  takeAll(): readonly Binding[] {
    const all = this.#items
    this.#items = []
    return all
  }
}
