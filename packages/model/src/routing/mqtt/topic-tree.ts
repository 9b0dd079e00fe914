/**
 * A trie of MQTT topic levels. It holds either filters, which are looked up by a topic, or topics, which are looked up by
 * a filter (MQTT 5.0 §4.7). A lookup visits each node at most once.
 */

class Level<Value> {
  children: Map<string, Level<Value>> | undefined = undefined
  value: Value | undefined = undefined
}

export class TopicTree<Value> {
  readonly #root = new Level<Value>()

  get(path: string): Value | undefined {
    let level: Level<Value> | undefined = this.#root
    for (const name of path.split('/')) level = level?.children?.get(name)
    return level?.value
  }

  set(path: string, value: Value): void {
    let level = this.#root
    for (const name of path.split('/')) {
      level.children ??= new Map()
      const child = level.children.get(name) ?? new Level<Value>()
      level.children.set(name, child)
      level = child
    }
    level.value = value
  }

  delete(path: string): void {
    prune(this.#root, path.split('/'), 0)
  }

  /** The values of the stored filters that match the topic. */
  matchingTopic(topic: string): Value[] {
    const found: Value[] = []
    const names = topic.split('/')
    const visit = (level: Level<Value> | undefined, depth: number): void => {
      if (level === undefined) return
      const name = names[depth]
      const wildcards = isHidden(name, depth) ? undefined : level.children
      const rest = wildcards?.get('#')?.value
      if (rest !== undefined) found.push(rest)
      if (name === undefined) {
        if (level.value !== undefined) found.push(level.value)
        return
      }
      visit(level.children?.get(name), depth + 1)
      visit(wildcards?.get('+'), depth + 1)
    }
    visit(this.#root, 0)
    return found
  }

  /** The values of the stored topics that the filter matches. */
  matchingFilter(filter: string): Value[] {
    const found: Value[] = []
    const names = filter.split('/')
    const visit = (level: Level<Value> | undefined, depth: number): void => {
      if (level === undefined) return
      const name = names[depth]
      if ((name === undefined || name === '#') && level.value !== undefined) found.push(level.value)
      if (name === '+' || name === '#') {
        for (const [childName, child] of level.children ?? []) {
          if (level !== this.#root || !isHidden(childName, 0)) visit(child, name === '#' ? depth : depth + 1)
        }
      } else if (name !== undefined) visit(level.children?.get(name), depth + 1)
    }
    visit(this.#root, 0)
    return found
  }
}

/** No wildcard matches a first level that begins with `$` (MQTT-4.7.2-1). */
function isHidden(name: string | undefined, depth: number): boolean {
  return depth === 0 && name?.startsWith('$') === true
}

/** Removes the value at the end of `names`. Returns true if `level` is then empty. */
function prune<Value>(level: Level<Value>, names: readonly string[], depth: number): boolean {
  const name = names[depth]
  if (name === undefined) level.value = undefined
  else {
    const child = level.children?.get(name)
    if (child !== undefined && prune(child, names, depth + 1)) level.children?.delete(name)
    if (level.children?.size === 0) level.children = undefined
  }
  return level.value === undefined && level.children === undefined
}
