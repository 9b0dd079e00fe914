/**
 * The topic exchange stores its binding keys in a trie of words, and matches a routing key like a non-deterministic
 * automaton: it tracks the set of trie nodes that are alive after each word. The cost is words times alive nodes, even
 * for a binding key such as `#.#.#.#.a`, on which a backtracking matcher takes exponential time.
 *
 * A node stands for all words up to the next branch or `#`, so a key's memory does not grow with its number of words.
 *
 * As in RabbitMQ, `*` matches exactly one word and `#` zero or more, both only as a whole word. The empty key has no
 * words.
 */
import { present } from '@warren/kernel'

import type { BindingNode, Matcher, RouteVisitor } from '../graph/node.ts'
import { SlotList } from '../graph/slot-list.ts'

const DOT = 0x2e
const STAR = 0x2a

class TrieNode {
  parent: TrieNode | undefined = undefined
  /** Either `#`, or one or more other words with dots between them. The root's label has no meaning. */
  label: string
  /** By the first word of their label, unless that is a wildcard. */
  children: Map<string, TrieNode> | undefined = undefined
  star: TrieNode | undefined = undefined
  hash: TrieNode | undefined = undefined
  bindings: SlotList<BindingNode> | undefined = undefined
  /** The last matching step in which the whole label had been matched. */
  step = 0
  constructor(label: string) {
    this.label = label
  }

  get childCount(): number {
    return (this.children?.size ?? 0) + Number(this.star !== undefined) + Number(this.hash !== undefined)
  }

  child(word: string): TrieNode | undefined {
    if (word === '*') return this.star
    if (word === '#') return this.hash
    return this.children?.get(word)
  }

  /** Replaces the child whose label begins with the same word, if there is one. */
  adopt(child: TrieNode): TrieNode {
    const word = firstWord(child.label)
    child.parent = this
    if (word === '*') this.star = child
    else if (word === '#') this.hash = child
    else {
      this.children ??= new Map()
      this.children.set(word, child)
    }
    return child
  }

  drop(child: TrieNode): void {
    if (child === this.star) this.star = undefined
    else if (child === this.hash) this.hash = undefined
    else {
      this.children?.delete(firstWord(child.label))
      if (this.children?.size === 0) this.children = undefined
    }
  }
}

/** The nodes that match the words read so far, each with the offset of the next word in its label. */
class AliveNodes {
  readonly nodes: TrieNode[] = []
  /** Beyond the label's length once the whole label has been matched. Entries beyond `nodes` are stale. */
  readonly offsets: number[] = []

  push(node: TrieNode, offset: number): void {
    this.offsets[this.nodes.length] = offset
    this.nodes.push(node)
  }
}

export class TopicMatcher implements Matcher {
  readonly ignoresKey = false
  readonly isCacheable = true
  readonly #root = new TrieNode('')
  #alive = new AliveNodes()
  #next = new AliveNodes()
  #step = 0

  add(binding: BindingNode): void {
    const words = topicWords(binding.record.routingKey)
    let node = this.#root
    for (let at = 0; at < words.length; at += wordCount(node.label)) node = descend(node, words, at)

    if (node.bindings === undefined) node.bindings = new SlotList(binding)
    else node.bindings.add(binding)
    binding.matcherEntry = node
  }

  remove(binding: BindingNode): void {
    // `add` has set the entry. Splits and merges keep the nodes that have bindings.
    let node = binding.matcherEntry as TrieNode
    const bindings = present(node.bindings)
    bindings.remove(binding)
    if (bindings.items.length > 0) return

    node.bindings = undefined
    while (node.bindings === undefined && node.childCount === 0 && node.parent !== undefined) {
      node.parent.drop(node)
      node = node.parent
    }
    mergeWithOnlyChild(node)
  }

  bindings(): readonly BindingNode[] {
    const found: BindingNode[] = []
    const nodes = [this.#root]
    for (const { bindings, children, star, hash } of nodes) {
      if (bindings !== undefined) for (const binding of bindings.items) found.push(binding)
      if (children !== undefined) for (const child of children.values()) nodes.push(child)
      if (star !== undefined) nodes.push(star)
      if (hash !== undefined) nodes.push(hash)
    }
    return found
  }

  match(key: string, visitor: RouteVisitor): void {
    this.#step += 1
    this.#alive.nodes.length = 0
    this.#enter(this.#root, this.#alive)
    if (key !== '') {
      let start = 0
      for (;;) {
        const dot = key.indexOf('.', start)
        visitor.examined?.(this.#alive.nodes.length)
        this.#take(dot < 0 ? key.slice(start) : key.slice(start, dot))
        if (dot < 0) break
        start = dot + 1
      }
    }

    const { nodes, offsets } = this.#alive
    for (let i = 0; i < nodes.length; i += 1) {
      const { bindings, label } = nodes[i] as TrieNode // Within bounds, as is the offset.
      if (bindings !== undefined && (offsets[i] as number) > label.length) visitor.reachAll(bindings)
    }
  }

  /** Advances the set of alive nodes by one word of the key. */
  #take(word: string): void {
    const alive = this.#alive
    const next = this.#next
    next.nodes.length = 0
    this.#step += 1
    for (let i = 0; i < alive.nodes.length; i += 1) {
      const node = alive.nodes[i] as TrieNode // Within bounds, as is the offset.
      const offset = alive.offsets[i] as number
      if (offset <= node.label.length) {
        const after = offsetAfter(node.label, offset, word)
        if (after >= 0) this.#advance(node, after, next)
        continue
      }

      // `#` consumes the word and stays alive.
      if (node.label === '#') this.#enter(node, next)
      const child = node.children?.get(word)
      if (child !== undefined) this.#advance(child, word.length + 1, next)
      if (node.star !== undefined) this.#advance(node.star, '*.'.length, next)
    }
    this.#alive = next
    this.#next = alive
  }

  /** Only one path leads to an offset inside a label, so such an offset is never added twice. */
  #advance(node: TrieNode, offset: number, alive: AliveNodes): void {
    if (offset > node.label.length) this.#enter(node, alive)
    else alive.push(node, offset)
  }

  /** Makes the end of a node alive, together with the chain of `#` nodes below it, each of which can match zero words. */
  #enter(node: TrieNode, alive: AliveNodes): void {
    let entered: TrieNode | undefined = node
    while (entered !== undefined && entered.step !== this.#step) {
      entered.step = this.#step
      alive.push(entered, entered.label.length + 1)
      entered = entered.hash
    }
  }
}

/** Splits a key at its dots. A word may be empty, but the empty key has no words. */
export function topicWords(key: string): string[] {
  return key === '' ? [] : key.split('.')
}

/** The offset of the label's next word if the word at `offset` matches `word`, and otherwise -1. */
function offsetAfter(label: string, offset: number, word: string): number {
  if (label.charCodeAt(offset) === STAR && endsWord(label, offset + 1)) return offset + 2
  const end = offset + word.length
  return endsWord(label, end) && label.startsWith(word, offset) ? end + 1 : -1
}

function endsWord(label: string, offset: number): boolean {
  return offset === label.length || label.charCodeAt(offset) === DOT
}

function firstWord(label: string): string {
  const dot = label.indexOf('.')
  return dot < 0 ? label : label.slice(0, dot)
}

function wordCount(label: string): number {
  return label.split('.').length
}

/** Returns the child whose whole label matches the words from `at` on. Creates it, or splits a child, if necessary. */
function descend(node: TrieNode, words: readonly string[], at: number): TrieNode {
  const known = node.child(present(words[at]))
  if (known === undefined) {
    const hashAt = words.indexOf('#', at)
    const end = hashAt < 0 ? words.length : Math.max(hashAt, at + 1)
    return node.adopt(new TrieNode(words.slice(at, end).join('.')))
  }

  const label = known.label.split('.')
  const common = label.findIndex((word, i) => word !== words[at + i])
  if (common < 0) return known

  const branch = node.adopt(new TrieNode(label.slice(0, common).join('.')))
  known.label = label.slice(common).join('.')
  branch.adopt(known)
  return branch
}

/** Removes a node that is no longer a branch, so that removed keys leave no nodes behind. */
function mergeWithOnlyChild(node: TrieNode): void {
  const { parent, label, bindings, hash } = node
  if (parent === undefined || bindings !== undefined || node.childCount !== 1) return
  if (label === '#' || hash !== undefined) return

  const child = present(node.star ?? node.children?.values().next().value)
  child.label = [label, child.label].join('.') // A template would keep both parts alive.
  parent.adopt(child)
}
