/** The decoders of requests between nodes return an error or a value that its caller can use, whatever the payload is. */

import type { Result } from '@warren/kernel'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { decodeBatch, decodeBatchAnswer, encodeBatch } from './consensus/proposals/proposal-forwarder.ts'
import * as membership from './protocol/membership-messages.ts'
import * as partition from './protocol/partition-messages.ts'
import { encodeJson } from './protocol/request-type.ts'

const PEER = { id: 'a', name: 'n@a', host: 'a', clusterPort: 1 }
const UNAVAILABLE = { kind: 'unavailable', text: 'no leader' }

type Decoder = (payload: Uint8Array) => Result<object, string>

/** Each decoder with valid messages of every shape. */
const DECODERS: readonly (readonly [name: string, decode: Decoder, valid: readonly object[]])[] = [
  [
    'join question',
    membership.JOIN.question.decode,
    [{ ...PEER, formerId: 'b', role: 'disc', featureFlags: ['x'], joined: { lineage: 1, index: 2 } }],
  ],
  ['leave question', membership.LEAVE.question.decode, [{ id: 'a', isForget: true }]],
  ['stopping question', membership.STOPPING.question.decode, [{ id: 'a', incarnation: 1 }]],
  ['membership question', membership.MEMBERSHIP.question.decode, [{ id: 'a' }]],
  [
    'join answer',
    membership.JOIN.answer.decode,
    [{ kind: 'joined', members: [PEER], lineage: 1 }, { kind: 'refused', refusal: { kind: 'notMember' } }, UNAVAILABLE],
  ],
  [
    'leave answer',
    membership.LEAVE.answer.decode,
    [{ kind: 'left' }, { kind: 'refused', refusal: { kind: 'notMember' } }, UNAVAILABLE],
  ],
  ['membership answer', membership.MEMBERSHIP.answer.decode, [{ kind: 'member', members: [PEER] }]],
  [
    'position answer',
    partition.POSITION.answer.decode,
    [{ lineage: 1, isCutOff: true, term: 2, index: 3, voters: [] }],
  ],
  [
    'side answer',
    partition.SIDE.answer.decode,
    [{ lineage: 1, connections: 2, nodes: 3, firstName: 'n@a', members: [], apartFrom: [] }],
  ],
  ['yield question', partition.YIELD.question.decode, [{ to: 1 }]],
  ['yield answer', partition.YIELD.answer.decode, [{ isRefused: true }]],
  ['rejoin question', partition.REJOIN.question.decode, [{ id: 'a', lineage: 0 }]],
  [
    'rejoin answer',
    partition.REJOIN.answer.decode,
    [{ kind: 'come', lineage: 1, members: [PEER], lineages: [] }, { kind: 'stranger', lineages: [] }, UNAVAILABLE],
  ],
]

/** The JSON types of a value, at every depth. */
function shapeOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(shapeOf)
  if (typeof value !== 'object' || value === null) return value === null ? 'null' : typeof value
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, shapeOf(field)]))
}

/** The message with one part, at any depth, replaced by a value of another type. */
function withWrongType(value: unknown): fc.Arbitrary<unknown> {
  const wrong = fc
    .constantFrom<unknown>(null, 7, 'text', true, [null], {})
    .filter((each) => typeof each !== typeof value || each === null)
  if (typeof value !== 'object' || value === null) return wrong
  const inside = Object.entries(value).map(([key, field]) =>
    withWrongType(field).map((changed) =>
      Object.assign(Array.isArray(value) ? [...value] : { ...value }, { [key]: changed }),
    ),
  )
  return fc.oneof(wrong, ...inside)
}

test.each(DECODERS)('a %s with a field of the wrong type is refused', async (_name, decode, valid) => {
  for (const message of valid) {
    expect(decode(encodeJson(message))).toEqual({ ok: true, value: message })
    const refuses = (changed: unknown): void => {
      expect(shapeOf(changed)).not.toEqual(shapeOf(message))
      expect(decode(Buffer.from(JSON.stringify(changed))).ok).toBe(false)
    }
    await fc.assert(fc.property(withWrongType(message), refuses), { numRuns: 300 })
  }
})

test.each(DECODERS)('arbitrary bytes or JSON in place of a %s never throw', async (_name, decode) => {
  const payload = fc.oneof(
    fc.uint8Array(),
    fc.json().map((text) => Buffer.from(text)),
    fc.constant(Buffer.alloc(100_000, '[')),
  )
  await fc.assert(fc.property(payload, (bytes) => typeof decode(bytes).ok === 'boolean'))
})

test('a batch of proposals is refused, or is exactly the encoding of its proposals', async () => {
  const cut = fc.tuple(fc.array(fc.uint8Array()), fc.nat(60)).map(([parts, end]) => encodeBatch(parts).subarray(0, end))
  const check = (bytes: Uint8Array): void => {
    const proposals = decodeBatch(bytes)
    if (proposals.ok) expect(Buffer.compare(encodeBatch(proposals.value), bytes)).toBe(0)
    expect(Number.isInteger(decodeBatchAnswer(bytes))).toBe(true)
  }
  await fc.assert(fc.property(fc.oneof(fc.uint8Array(), cut), check), { numRuns: 1_000 })
})
