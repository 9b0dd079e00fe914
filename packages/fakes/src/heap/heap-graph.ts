/** The strong references in a V8 heap snapshot. An object is identified by its offset in `nodes`. */

export interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: Record<'node_fields' | 'edge_fields' | 'location_fields', readonly string[]> &
      Record<'node_types' | 'edge_types', readonly [readonly string[]]>
  }
  readonly nodes: readonly number[]
  readonly edges: readonly number[]
  readonly locations: readonly number[]
  readonly strings: readonly string[]
}

interface Reference {
  readonly from: number
  readonly to: number
  readonly type: string
  readonly name: string
}

/** Compiled code and hidden classes keep objects for a time that depends on the optimiser. */
const ENGINE_TYPES = ['code', 'object shape']

export class HeapGraph {
  readonly #heap: HeapSnapshot
  /** The offset of each object's first reference in `edges`, and then the end of `edges`. */
  readonly #firstEdges = [0]
  /** The script of each function, and of the class of each instance. */
  readonly #scriptIds = new Map<number, number>()
  /** By script id. */
  readonly #files = new Map<number, string>()

  constructor(heap: HeapSnapshot) {
    this.#heap = heap
    const { nodes, locations, snapshot } = heap
    const { node_fields: nodeFields, edge_fields: edgeFields, location_fields: locationFields } = snapshot.meta
    for (let node = 0, edge = 0; node < nodes.length; node += nodeFields.length) {
      edge += this.#field(node, 'edge_count') * edgeFields.length
      this.#firstEdges.push(edge)
    }

    // A location has only the id of its script. A function of that script leads to the file name.
    for (let at = 0; at < locations.length; at += locationFields.length) {
      const [node = 0, scriptId = 0] = locations.slice(at, at + locationFields.length)
      this.#scriptIds.set(node, scriptId)
      if (this.#files.has(scriptId)) continue
      const [script] = this.#follow(node, 'shared').flatMap((shared) => this.#follow(shared, 'script'))
      if (script !== undefined) this.#files.set(scriptId, this.#nameOf(script))
    }
  }

  /** The elements of the array in `field`, for all instances of the class. */
  elementsOf(className: string, field: string): readonly number[] {
    return [...this.#scriptIds.keys()]
      .filter((node) => this.#nameOf(node) === className)
      .flatMap((node) => this.#follow(node, field))
      .flatMap((array) => this.#referencesOf(array).filter(({ type }) => type === 'element'))
      .map(({ to }) => to)
  }

  /** The shortest path to each target that is reachable without passing another target. */
  paths(roots: readonly number[], targets: readonly number[], isIgnored: (file: string) => boolean): readonly string[] {
    const ends = new Set(targets)
    const reachedBy = new Map<number, Reference | undefined>(roots.map((root) => [root, undefined]))
    // The loop also visits the entries that it adds, so the search is breadth-first.
    for (const node of reachedBy.keys()) {
      const file = this.#files.get(this.#scriptIds.get(node) ?? -1)
      if (ends.has(node) || this.#belongsToEngine(node) || (file !== undefined && isIgnored(file))) continue
      for (const reference of this.#referencesOf(node)) {
        const isWeak = reference.type === 'weak' || reference.name.includes('pair in WeakMap')
        if (!isWeak && !reachedBy.has(reference.to)) reachedBy.set(reference.to, reference)
      }
    }

    return targets.filter((target) => reachedBy.has(target)).map((target) => this.#describe(target, reachedBy))
  }

  #describe(target: number, reachedBy: ReadonlyMap<number, Reference | undefined>): string {
    const steps = [this.#nameOf(target)]
    for (let step = reachedBy.get(target); step !== undefined; step = reachedBy.get(step.from))
      steps.unshift(`${this.#nameOf(step.from)}.${step.name}`)
    return steps.join(' > ')
  }

  #belongsToEngine(node: number): boolean {
    const type = this.#heap.snapshot.meta.node_types[0][this.#field(node, 'type')] ?? ''
    return ENGINE_TYPES.includes(type) || this.#nameOf(node).startsWith('system / NativeContext')
  }

  #follow(node: number, field: string): readonly number[] {
    return this.#referencesOf(node).flatMap(({ name, to }) => (name === field ? to : []))
  }

  #referencesOf(from: number): readonly Reference[] {
    const { edges, strings, snapshot } = this.#heap
    const { node_fields: nodeFields, edge_fields: edgeFields, edge_types: edgeTypes } = snapshot.meta
    const ordinal = from / nodeFields.length
    const references: Reference[] = []
    for (let at = this.#firstEdges[ordinal] ?? 0; at < (this.#firstEdges[ordinal + 1] ?? 0); at += edgeFields.length) {
      const [typeIndex = 0, nameOrIndex = 0, to = 0] = edges.slice(at, at + edgeFields.length)
      const type = edgeTypes[0][typeIndex] ?? ''
      const name = type === 'element' || type === 'hidden' ? String(nameOrIndex) : (strings[nameOrIndex] ?? '')
      references.push({ from, to, type, name })
    }
    return references
  }

  #nameOf(node: number): string {
    return this.#heap.strings[this.#field(node, 'name')] ?? ''
  }

  #field(node: number, name: string): number {
    return this.#heap.nodes[node + this.#heap.snapshot.meta.node_fields.indexOf(name)] ?? 0
  }
}
