/**
 * Values by MQTT topic filter, in the form of `mqttLevels`. The router and the subscriber's node both match with it, so
 * they agree on who receives a message.
 *
 * A message from MQTT matches by its topic. One from another protocol has only a routing key, in which a dot may stand
 * for a dot or a slash, so it matches a filter with either.
 */
import { TopicTree } from './topic-tree.ts'

export class FilterIndex<Value> {
  readonly #filters = new TopicTree<Value>()
  /** The filters that have dots, under their text with slashes instead. */
  #dotted: TopicTree<Set<string>> | undefined = undefined

  get(filter: string): Value | undefined {
    return this.#filters.get(filter)
  }

  set(filter: string, value: Value): void {
    this.#filters.set(filter, value)
    if (!filter.includes('.')) return
    const path = filter.replaceAll('.', '/')
    this.#dotted ??= new TopicTree()
    this.#dotted.set(path, (this.#dotted.get(path) ?? new Set<string>()).add(filter))
  }

  delete(filter: string): void {
    this.#filters.delete(filter)
    const path = filter.replaceAll('.', '/')
    const filters = this.#dotted?.get(path)
    if (filters?.delete(filter) === true && filters.size === 0) this.#dotted?.delete(path)
  }

  values(): Value[] {
    return this.#filters.values()
  }

  /** `exactTopic` is the result of `exactTopicOf` in codec. */
  matching(routingKey: string, exactTopic: string | undefined): Value[] {
    if (exactTopic !== undefined && exactTopic !== '') return this.#filters.matchingTopic(exactTopic)
    // A slash does not separate the words of a key. No filter contains U+0000, so only a wildcard matches such a word.
    const topic = routingKey.replaceAll('/', '\0').replaceAll('.', '/')
    const found = this.#filters.matchingTopic(topic)
    if (exactTopic !== undefined || this.#dotted === undefined) return found
    for (const filters of this.#dotted.matchingTopic(topic)) {
      for (const filter of filters) found.push(this.#filters.get(filter) as Value) // `set` has added both.
    }
    return found
  }
}
