/** What is said of a producer in a note: to the log of each replica, and to mirrors when their replication session begins or the producer is new. */

export interface ProducerNote {
  readonly node: string
  /** The start of the node. */
  readonly incarnation: number
  /** Names it on the lanes. */
  readonly number: number
  /** Nothing beyond has been seen. */
  readonly highest: number
  /** The first and the last sequence of each run that was taken. */
  readonly firsts: readonly number[]
  readonly lasts: readonly number[]
}

const KEY_PREFIX = 'producer '

export function producerKey({ node, incarnation }: Pick<ProducerNote, 'node' | 'incarnation'>): string {
  return `${KEY_PREFIX}${incarnation} ${node}`
}

export function producerText({ number, highest, firsts, lasts }: ProducerNote): string {
  let text = `${number} ${highest}`
  for (let run = 0; run < firsts.length; run += 1) text += ` ${firsts[run]} ${lasts[run]}`
  return text
}

/** Undefined: that is a note of something else. */
export function readProducerNote(key: string, text: string): ProducerNote | undefined {
  if (!key.startsWith(KEY_PREFIX)) return undefined
  const behind = key.indexOf(' ', KEY_PREFIX.length)
  const [number = 0, highest = 0, ...runs] = text.split(' ').map(Number)
  return {
    incarnation: Number(key.slice(KEY_PREFIX.length, behind)),
    node: key.slice(behind + 1),
    number,
    highest,
    firsts: runs.filter((_, i) => i % 2 === 0),
    lasts: runs.filter((_, i) => i % 2 === 1),
  }
}
