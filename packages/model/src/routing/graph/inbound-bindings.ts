/**
 * The bindings to one destination, in order of creation. Most queues have a single binding. Such a queue needs neither
 * a map nor the binding's identity, which together take more memory than the queue's record.
 */
import { type BindingKey, bindingIdentity, isSameBinding } from './binding-identity.ts'

interface Inbound {
  readonly record: BindingKey
  /** The result of `bindingIdentity`. */
  readonly identity: string
}

export class InboundBindings<Binding extends Inbound> {
  /** Undefined once `#byIdentity` exists. */
  #only: Binding | undefined = undefined
  #byIdentity: Map<string, Binding> | undefined = undefined

  get size(): number {
    return this.#byIdentity?.size ?? (this.#only === undefined ? 0 : 1)
  }

  find(wanted: BindingKey): Binding | undefined {
    if (this.#byIdentity !== undefined) return this.#byIdentity.get(bindingIdentity(wanted))
    return this.#only !== undefined && isSameBinding(this.#only.record, wanted) ? this.#only : undefined
  }

  /** The caller may delete bindings while it iterates. */
  values(): Iterable<Binding> {
    return this.#byIdentity?.values() ?? (this.#only === undefined ? [] : [this.#only])
  }

  /** Appends all bindings to `list`, without allocating an iterator for a single one. */
  appendTo(list: Binding[]): void {
    if (this.#only !== undefined) list.push(this.#only)
    else for (const binding of this.values()) list.push(binding)
  }

  /** A binding with the same identity is replaced, and keeps its position. */
  set(binding: Binding): void {
    const only = this.#only
    if (this.#byIdentity !== undefined) {
      this.#byIdentity.set(binding.identity, binding)
    } else if (only === undefined || isSameBinding(only.record, binding.record)) {
      this.#only = binding
    } else {
      this.#byIdentity = new Map([[only.identity, only]]).set(binding.identity, binding)
      this.#only = undefined
    }
  }

  /** Removes and returns all bindings. */
  takeAll(): readonly Binding[] {
    const all = [...this.values()]
    this.#only = undefined
    this.#byIdentity = undefined
    return all
  }

  delete(binding: Binding): void {
    if (this.#only === binding) this.#only = undefined
    else this.#byIdentity?.delete(binding.identity)
  }
}
