/**
 * `x-consistent-hash`: each message goes to one binding, by the hash of its routing key, of a header or of a property; a binding's key says
 * how much of all it gets. Every binding draws a number for the hash, and the highest wins (rendezvous hashing): so a binding that comes takes
 * from each of the others no more than its part, and one that goes leaves the keys of the others where they are.
 */
import { type FieldTable, type FieldValue, tableLookup } from '@warren/codec'
import type { MessageProperty } from '../../arguments/exchange-arguments.ts'
import type { BindingNode, Matcher, RouteVisitor } from '../graph/node.ts'
import { hashText, mixBits } from './text-hash.ts'

const WEIGHT = /^[+-]?\d+$/

interface Candidate {
  readonly binding: BindingNode
  readonly weight: number
  readonly seed: number
}

export class ConsistentHashMatcher implements Matcher {
  readonly ignoresKey = true // Of a message's additional ones.
  readonly isCacheable: boolean
  readonly #header: string | undefined
  readonly #property: MessageProperty | undefined
  #candidates: Candidate[] = []

  constructor(declared: FieldTable) {
    this.#header = textOf(tableLookup(declared, 'hash-header'))
    this.#property = textOf(tableLookup(declared, 'hash-property')) as MessageProperty | undefined // Checked when it was declared.
    this.isCacheable = this.#header === undefined && this.#property === undefined
  }

  add(binding: BindingNode): void {
    const { destination, routingKey } = binding.record
    const seed = hashText(`${destination.kind} ${destination.name}`)
    this.#candidates.push({ binding, weight: Number(routingKey), seed })
  }

  remove(binding: BindingNode): void {
    this.#candidates = this.#candidates.filter((candidate) => candidate.binding !== binding)
  }

  bindings(): readonly BindingNode[] {
    return this.#candidates.map(({ binding }) => binding)
  }

  /** O(bindings). */
  match(key: string, visitor: RouteVisitor): void {
    const candidates = this.#candidates
    const hash = hashText(this.#hashed(key, visitor))
    let best: Candidate | undefined
    let lowest = Number.POSITIVE_INFINITY
    for (let i = 0; i < candidates.length; i += 1) {
      const candidate = candidates[i] as Candidate // Within bounds.
      // Between 0 and 1; exponentially distributed by its logarithm, so that the weights say how often each is the lowest.
      const drawn = (mixBits(hash ^ candidate.seed) + 0.5) / 2 ** 32
      const cost = -Math.log(drawn) / candidate.weight
      if (cost < lowest) {
        lowest = cost
        best = candidate
      }
    }
    if (best !== undefined) visitor.reach(best.binding.target)
  }

  /** Messages without the header or property stay together. */
  #hashed(key: string, visitor: RouteVisitor): string {
    if (this.#property !== undefined) return visitor.property(this.#property) ?? ''
    if (this.#header === undefined) return key
    const value = visitor.headers().get(this.#header)
    return value === undefined ? '' : (textOf(value) ?? ('value' in value ? String(value.value) : ''))
  }
}

/** What is wrong with a binding's key, if anything is. */
export function invalidWeight(key: string): 'notInteger' | 'notPositive' | undefined {
  if (!WEIGHT.test(key)) return 'notInteger'
  return Number(key) > 0 ? undefined : 'notPositive'
}

function textOf(value: FieldValue | undefined): string | undefined {
  return value?.type === 'longstr' ? value.value : undefined
}
