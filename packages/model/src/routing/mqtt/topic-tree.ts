/**
 * A radix tree of MQTT topic levels. It holds either filters, which are looked up by a topic, or topics, which are looked
 * up by a filter (MQTT 5.0 §4.7). A lookup visits each node at most once. A node stands for all levels up to the next
 * branch, so an entry adds at most two nodes however many levels it has.
 */

/** The results of `Cursor.compare`. `rest`: the filter has reached `#`. `ended`: either text has no further level. */
type Comparison = 'rest' | 'ended' | 'different'

class Node<Value> {
  /** One or more levels. The root has none. */
  label: string
  /** By the first level of their label. A node other than the root has a value or at least two children. */
  children: Map<string, Node<Value>> | undefined = undefined
  value: Value | undefined = undefined

  constructor(label: string) {
    this.label = label
  }

  adopt(child: Node<Value>): Node<Value> {
    this.children ??= new Map()
    this.children.set(levelAt(child.label, 0), child)
    return child
  }
}

/** The offsets of the next level in a filter and in a topic. An offset beyond its text's length means that none is left. */
class Cursor {
  filterAt = 0
  topicAt = 0

  compare(filter: string, filterAt: number, topic: string, topicAt: number): Comparison {
    this.filterAt = filterAt
    this.topicAt = topicAt
    while (this.filterAt <= filter.length) {
      const wanted = levelAt(filter, this.filterAt)
      if (wanted === '#') return 'rest'
      if (this.topicAt > topic.length) break
      const level = levelAt(topic, this.topicAt)
      if (wanted !== '+' && wanted !== level) return 'different'
      this.filterAt += wanted.length + 1
      this.topicAt += level.length + 1
    }
    return 'ended'
  }
}

export class TopicTree<Value> {
  readonly #root = new Node<Value>('')

  get(path: string): Value | undefined {
    return this.#nodesOn(path)?.at(-1)?.value
  }

  set(path: string, value: Value): void {
    let node = this.#root
    for (let at = 0; at <= path.length; at += node.label.length + 1) {
      const child = node.children?.get(levelAt(path, at)) ?? node.adopt(new Node(path.slice(at)))
      const common = commonLength(child.label, path, at)
      if (common === child.label.length) node = child
      else {
        node = node.adopt(new Node(child.label.slice(0, common)))
        child.label = child.label.slice(common + 1)
        node.adopt(child)
      }
    }
    node.value = value
  }

  delete(path: string): void {
    const nodes = this.#nodesOn(path) ?? []
    const [node, parent] = [nodes.at(-1), nodes.at(-2)]
    if (node === undefined || parent === undefined) return
    node.value = undefined
    if (node.children !== undefined) mergeWithOnlyChild(node)
    else {
      parent.children?.delete(levelAt(node.label, 0))
      if (parent.children?.size === 0) parent.children = undefined
      if (parent !== this.#root) mergeWithOnlyChild(parent)
    }
  }

  values(): Value[] {
    const found: Value[] = []
    collect(this.#root, found)
    return found
  }

  /** The values of the stored filters that match the topic. */
  matchingTopic(topic: string): Value[] {
    const found: Value[] = []
    const cursor = new Cursor()
    const enter = (node: Node<Value> | undefined, at: number): void => {
      if (node === undefined) return
      const comparison = cursor.compare(node.label, 0, topic, at)
      const isPassed = comparison === 'ended' && cursor.filterAt > node.label.length
      const isMatch = comparison === 'rest' || (isPassed && cursor.topicAt > topic.length)
      if (isMatch && node.value !== undefined) found.push(node.value)
      if (isPassed) descend(node, cursor.topicAt)
    }
    const descend = ({ children }: Node<Value>, at: number): void => {
      if (children === undefined) return
      const level = at > topic.length ? undefined : levelAt(topic, at)
      if (level !== undefined && level !== '+' && level !== '#') enter(children.get(level), at)
      if (at === 0 && isHidden(topic)) return
      enter(children.get('+'), at)
      enter(children.get('#'), at)
    }
    descend(this.#root, 0)
    return found
  }

  /** The values of the stored topics that the filter matches. */
  matchingFilter(filter: string): Value[] {
    const found: Value[] = []
    const cursor = new Cursor()
    const enter = (node: Node<Value> | undefined, at: number): void => {
      if (node === undefined) return
      const comparison = cursor.compare(filter, at, node.label, 0)
      if (comparison === 'rest') collect(node, found)
      if (comparison !== 'ended' || cursor.topicAt <= node.label.length) return
      if (cursor.filterAt <= filter.length) descend(node, cursor.filterAt)
      else if (node.value !== undefined) found.push(node.value)
    }
    const descend = ({ children }: Node<Value>, at: number): void => {
      const level = levelAt(filter, at)
      if (level !== '+' && level !== '#') enter(children?.get(level), at)
      else for (const child of children?.values() ?? []) if (at > 0 || !isHidden(child.label)) enter(child, at)
    }
    descend(this.#root, 0)
    return found
  }

  /** From the root to the node at which the path ends, if there is one. */
  #nodesOn(path: string): Node<Value>[] | undefined {
    let node = this.#root
    const nodes = [node]
    for (let at = 0; at <= path.length; at += node.label.length + 1) {
      const child = node.children?.get(levelAt(path, at))
      if (child === undefined || commonLength(child.label, path, at) < child.label.length) return undefined
      node = child
      nodes.push(node)
    }
    return nodes
  }
}

function levelAt(text: string, at: number): string {
  const end = text.indexOf('/', at)
  return end < 0 ? text.slice(at) : text.slice(at, end)
}

/** The length of the whole levels that `label` shares with `path` from `at` on. They share their first level. */
function commonLength(label: string, path: string, at: number): number {
  let common = 0
  for (let i = 0; i <= label.length && at + i <= path.length; i += 1) {
    const character = label[i] ?? '/'
    if (character !== (path[at + i] ?? '/')) break
    if (character === '/') common = i
  }
  return common
}

/** No wildcard matches a first level that begins with `$` (MQTT-4.7.2-1). */
function isHidden(topic: string): boolean {
  return topic.startsWith('$')
}

function collect<Value>({ value, children }: Node<Value>, found: Value[]): void {
  if (value !== undefined) found.push(value)
  for (const child of children?.values() ?? []) collect(child, found)
}

function mergeWithOnlyChild<Value>(node: Node<Value>): void {
  const [child] = node.value === undefined && node.children?.size === 1 ? node.children.values() : []
  if (child === undefined) return
  node.label = [node.label, child.label].join('/') // A template would keep both parts alive.
  node.children = child.children
  node.value = child.value
}
