/**
 * A producer's state as a note. Each replica logs it, and mirrors receive it when their replication session begins or
 * the producer is new.
 */

export interface ProducerNote {
  readonly node: string
  readonly incarnation: number
  /** Identifies the producer on the lanes. */
  readonly number: number
  /** The highest sequence received. */
  readonly highest: number
  /** The first and last sequence of each accepted run. */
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

/** Returns undefined if the key belongs to another kind of note. */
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
