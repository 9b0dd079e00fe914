/** Whatever bytes arrive on a lane or a control stream, the decoders return an error or a value. */
import { LANE_PREFIX_BYTES } from '@warren/cluster'
import type { Lineage } from '@warren/kernel'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { decodeFrame, encodeFrame } from '../control/execute-wire.ts'
import { decodeBatch, encodeBatch } from '../lanes/batch-message.ts'
import { MessageReader, PREFIX_BYTES, writePrefix } from '../streams/message-reader.ts'
import { decodeControl, encodeControl } from './control-wire.ts'

const RUNS = { numRuns: 2_000 }
const MESSAGE_BYTES_MAX = 1_000
const data = Buffer.from('command')
const header = { from: 'a', to: 'b', term: 3 }
const lineage = 7 as Lineage
const configuration = { voters: ['a', 'b'], learners: ['c'] }
const append = { previousIndex: 4, previousTerm: 2, commitIndex: 4, stableIndex: 4, isNews: false }
const snapshot = { snapshotIndex: 9, snapshotTerm: 2, offset: 0, totalBytes: 7, piece: data, done: true }
const entries = [{ index: 5, term: 3, kind: 'configuration', data, configuration }] as const

const CONTROL_MESSAGES = [
  encodeControl({ kind: 'raft', lineage, message: { kind: 'appendEntries', ...header, ...append, entries } }),
  encodeControl({ kind: 'raft', lineage, message: { kind: 'installSnapshot', ...header, ...snapshot, configuration } }),
  encodeControl({ kind: 'seen', lineage, index: 5, stampMs: 6 }),
  encodeControl({ kind: 'request', id: 1, name: 'statistics', payload: data }),
  encodeControl({ kind: 'answer', result: { ok: false, error: 'no' } }),
]

/** Random bytes, or one of the valid messages with some stretches replaced, inserted or removed. */
function damaged(valid: readonly Uint8Array[]): fc.Arbitrary<Buffer> {
  const edit = fc.tuple(fc.nat(), fc.nat(3), fc.uint8Array({ maxLength: 10 }))
  const edited = fc
    .tuple(fc.constantFrom(...valid), fc.array(edit, { minLength: 1, maxLength: 3 }))
    .map(([message, edits]) => {
      let bytes = Buffer.from(message)
      for (const [position, removed, inserted] of edits) {
        const at = position % (bytes.length + 1)
        bytes = Buffer.concat([bytes.subarray(0, at), inserted, bytes.subarray(at + removed)])
      }
      return bytes
    })
  return fc.oneof(
    { weight: 4, arbitrary: edited },
    { weight: 1, arbitrary: fc.uint8Array().map((bytes) => Buffer.from(bytes)) },
  )
}

test('a damaged control message is refused, or decodes to a message that can be encoded again', async () => {
  const check = (bytes: Buffer): void => {
    const message = decodeControl(bytes)
    if (message !== undefined) expect(decodeControl(encodeControl(message))?.kind).toBe(message.kind)
  }
  await fc.assert(fc.property(damaged(CONTROL_MESSAGES), check), RUNS)
})

test('a damaged ctl frame is refused, or decodes to a frame that can be encoded again', async () => {
  const request = {
    command: 'list_queues',
    vhost: '/',
    arguments: ['name'],
    options: { quiet: true },
    columns: ['name'],
  }
  const valid = [
    encodeFrame({ kind: 'request', request }),
    encodeFrame({ kind: 'rows', values: [{ name: 'q' }, { name: 'r' }] }),
    encodeFrame({ kind: 'reply', reply: { kind: 'error', exitCode: 64, text: 'no' } }),
  ]
  const check = (bytes: Buffer): void => {
    const frame = decodeFrame(bytes)
    if (frame !== undefined) expect(encodeFrame(frame).length).toBeGreaterThan(0)
  }
  await fc.assert(fc.property(damaged(valid), check), RUNS)
})

test('a damaged batch is refused, or yields records from within the message', async () => {
  const valid = [1, 200].map((bytes) => encodeBatch(Buffer.alloc(LANE_PREFIX_BYTES + bytes, 1)))
  const check = (bytes: Buffer): void => {
    const records = decodeBatch(bytes)
    if (records.ok) expect(bytes.includes(records.value)).toBe(true)
  }
  await fc.assert(fc.property(damaged(valid), check), RUNS)
})

test('a damaged stream yields the same messages and the same error however it is cut, and none above the limit', async () => {
  const framed = CONTROL_MESSAGES.map((message) => {
    const prefix = Buffer.alloc(PREFIX_BYTES)
    writePrefix(prefix, message.length)
    return Buffer.concat([prefix, message])
  })
  const read = (bytes: Buffer, pageBytes: number): readonly (number | string)[] => {
    const results: (number | string)[] = []
    const reader = new MessageReader({
      messageBytesMax: MESSAGE_BYTES_MAX,
      onMessage: ({ length }) => results.push(length),
    })
    for (let at = 0; at < bytes.length; at += pageBytes) {
      const result = reader.read(bytes.subarray(at, at + pageBytes))
      if (!result.ok) return [...results, result.error.kind]
    }
    return results
  }
  const check = (bytes: Buffer, pageBytes: number): void => {
    const results = read(bytes, pageBytes)
    expect(results).toEqual(read(bytes, bytes.length + 1))
    expect(results.filter((each) => typeof each === 'number' && each > MESSAGE_BYTES_MAX)).toEqual([])
  }
  await fc.assert(fc.property(damaged([Buffer.concat(framed)]), fc.integer({ min: 1, max: 20 }), check), RUNS)
})
