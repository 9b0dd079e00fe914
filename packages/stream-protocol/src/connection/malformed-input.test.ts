import { gzipSync } from 'node:zlib'
import { SUB_BATCH_PLAIN_BYTES_MAX } from '@warren/codec'
import {
  dataMessage,
  encodeFields,
  offsetSpec,
  publishFrame,
  sized,
  streamFrame,
  subBatch,
  u8,
  u16,
  u32,
  u64,
} from '@warren/testkit/streams'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { entries, open, withStream } from '../../test-support/stream-cluster.ts'
import { Code } from '../wire/commands.ts'

const { unknownFrame, frameTooLarge, preconditionFailed } = Code
const batch = (type: number, records: number, plainBytes: number, data: Buffer) =>
  encodeFields(u8(type), u16(records), u32(plainBytes), sized(data))
/** The first entry is valid, and must not be stored either. */
const after = (entry: Buffer) => publishFrame(0, [...entries(1), [2, entry]])
const wrongChecksum = gzipSync(sized('x'))
wrongChecksum[wrongChecksum.length - 5] ^= 1
const bomb = gzipSync(Buffer.alloc(1_000_000))

/** Message annotations whose one value is a list with an unknown type inside, and a body. */
const MALFORMED_HEADER = Buffer.from('005372c10802a30178c00201ff005375a00161', 'hex')
const AFTER_BODY = Buffer.concat([MALFORMED_HEADER.subarray(-6), MALFORMED_HEADER.subarray(0, -6)])
/** The same with an array of 1,000 nulls, which have no width. */
const WIDE_HEADER = Buffer.from('005372c10e02a30178f000000005000003e840005375a00161', 'hex')

test.each([
  ['an empty frame', u32(0), unknownFrame],
  ['an unknown version', streamFrame('publish', [u8(0), []], 3), unknownFrame],
  ['a truncated request', streamFrame('create', [u32(1), u16(9)]), unknownFrame],
  ['a name that is not UTF-8', streamFrame('delete', [u32(1), u16(1), u8(0xff)]), unknownFrame],
  ['a list of four billion names', streamFrame('createSuperStream', [u32(1), 'x', u32(-1)]), unknownFrame],
  ['a list of too many names', streamFrame('metadata', [u32(1), Array(10_001).fill('s')]), unknownFrame],
  ['an unknown offset type', streamFrame('subscribe', [u32(1), u8(0), 's', u16(9), u16(1)]), unknownFrame],
  ['an entry that is longer than its frame', after(u32(100)), unknownFrame],
  ['bytes after the last entry', after(encodeFields(sized('x'), u8(0))), unknownFrame],
  ['a Publish frame without a head', streamFrame('publish', [u8(0)]), unknownFrame],
  [
    'a filter value that is longer than its frame',
    streamFrame('publish', [u8(0), u32(1), u64(1), u16(99)], 2),
    unknownFrame,
  ],
  ['a message above the size limit', after(sized(Buffer.alloc(1_001))), frameTooLarge],
  [
    'such a message in a frame of several parts',
    publishFrame(0, [[1, sized(Buffer.alloc(2_000_000))]]).subarray(0, 1_100_000),
    frameTooLarge,
  ],
  ['such a message in a sub-batch', after(subBatch([Buffer.alloc(1_001)], 'gzip')), frameTooLarge],
  ['a sub-batch without records', after(subBatch([])), preconditionFailed],
  ['a sub-batch with a wrong record count', after(batch(0x80, 2, 5, sized('x'))), preconditionFailed],
  ['a malformed nested header', after(sized(MALFORMED_HEADER)), preconditionFailed],
  ['a malformed nested header in a sub-batch', after(subBatch([MALFORMED_HEADER], 'gzip')), preconditionFailed],
  ['a malformed nested header after the body', after(sized(AFTER_BODY)), preconditionFailed],
  ['too many values without width', after(subBatch(Array(1_100).fill(WIDE_HEADER), 'gzip')), preconditionFailed],
  ['an unknown compression', after(batch(0xf0, 1, 5, sized('x'))), preconditionFailed],
  ['a wrong gzip checksum', after(batch(0x90, 1, 5, wrongChecksum)), preconditionFailed],
  ['a compression bomb that hides its size', after(batch(0x90, 1, 5, bomb)), preconditionFailed],
  ['a compression bomb that declares it', after(batch(0x90, 1, SUB_BATCH_PLAIN_BYTES_MAX + 1, bomb)), frameTooLarge],
])('%s closes only its own connection and stores nothing', async (_, bytes, code) => {
  const { cluster, client } = await withStream({ broker: { messageBytesMax: 1_000 } })
  const other = await open(cluster)
  await other.request('declarePublisher', u8(0), '', 's')
  client.write(bytes)
  expect(await client.drain()).toMatchObject([['close', { code }]])
  await other.publish(0, entries(9))
  await other.subscribe(0, 's', 'first')
  expect([client.isClosed, await other.messages(0, 1)]).toEqual([true, ['0:m9']])
})

const VALID_FRAMES = [
  publishFrame(0, [...entries(1, 2), [3, subBatch(['a', 'b'])], [4, subBatch(['c'], 'gzip')]]),
  publishFrame(0, [
    [5, sized('m'), 'eu'],
    [6, sized(''), null],
  ]),
  streamFrame('declarePublisher', [u32(1), u8(1), 'p', 's']),
  streamFrame('deletePublisher', [u32(1), u8(0)]),
  streamFrame('subscribe', [u32(1), u8(0), 's', offsetSpec(2), u16(5), { 'filter.0': 'eu' }]),
  streamFrame('subscribe', [u32(1), u8(1), 's', offsetSpec(new Date(5)), u16(5)]),
  streamFrame('subscribe', [u32(1), u8(2), 's', u16(1), u16(5), { 'single-active-consumer': 'true', name: 'g' }]),
  streamFrame(0x801a, [u32(1), u16(1), offsetSpec(1)]),
  streamFrame('credit', [u8(0), u16(1)]),
  streamFrame('unsubscribe', [u32(1), u8(0)]),
  streamFrame('storeOffset', ['r', 's', u64(1)]),
  streamFrame('queryOffset', [u32(1), 'r', 's']),
  streamFrame('querySequence', [u32(1), 'p', 's']),
  streamFrame('streamStats', [u32(1), 's']),
  streamFrame('metadata', [u32(1), ['s', 't']]),
  streamFrame('create', [u32(1), 'other', { 'max-age': '1h', 'max-length-bytes': '100' }]),
  streamFrame('createSuperStream', [u32(1), 'super', ['super-0'], ['0'], {}]),
  streamFrame('route', [u32(1), '0', 'super']),
  streamFrame('deleteSuperStream', [u32(1), 'super']),
  streamFrame('saslAuthenticate', [u32(1), 'PLAIN', sized('\0guest\0guest')]),
]

test('randomly damaged frames cause no internal error, leave nothing behind, and keep the stream readable', async () => {
  const { cluster, client: bystander } = await withStream()
  const damage = fc.array(fc.tuple(fc.nat(), fc.oneof(fc.constantFrom(0, 1, 0x7f, 0x80, 0xff), fc.nat(255))), {
    maxLength: 2,
  })
  const frames = fc.array(fc.tuple(fc.constantFrom(...VALID_FRAMES), damage), { minLength: 1, maxLength: 8 })
  await fc.assert(
    fc.property(frames, async (chosen) => {
      const client = await open(cluster)
      await client.request('declarePublisher', u8(0), '', 's')
      for (const [valid, changes] of chosen) {
        const frame = Buffer.from(valid)
        // The size and the key stay, so that the damage reaches the fields and no frame becomes a Delete.
        for (const [at, value] of changes) frame[8 + (at % (frame.length - 8))] = value
        client.write(frame)
      }
      const codes = (await client.drain()).map(([, fields]) => fields.code)
      client.destroy()
      expect(codes).not.toContain(Code.internalError)
    }),
    { numRuns: 200 },
  )
  await bystander.publish(0, entries(1))
  const { stats } = await bystander.request('streamStats', 's')
  await bystander.subscribe(0, 's', 'first', 60_000)
  const offsets = (await bystander.messages(0, stats.committed_offset + 1)).map((message) =>
    Number.parseInt(message, 10),
  )
  expect(offsets).toEqual(offsets.map((_, i) => i))
  expect(cluster.node().broker.listStreamClients()).toHaveLength(1)
})

describe('the client id that the broker stamps on MQTT messages', () => {
  const NAME = 'x-opt-mqtt-client-id'
  const broker = { incomingInterceptors: { stampsClientId: true } }
  const text = (value: string) => `\xa1${String.fromCharCode(value.length)}${value}`
  const map = (section: string, key: string, value: string) =>
    Buffer.from(
      `\0S${section}\xc1${String.fromCharCode(key.length + value.length + 5)}\x02${text(key)}${text(value)}`,
      'latin1',
    )
  const header = `\x14${NAME}S\0\0\0\x01m`
  const carried = Buffer.from(` \0\0\0\0${String.fromCharCode(header.length)}${header}`).toString('base64')
  const body = dataMessage(NAME)
  const annotated = Buffer.concat([map('r', NAME, 'm'), body])

  test.each([
    ['an annotation', sized(annotated)],
    ['an application property', sized(Buffer.concat([map('t', NAME, 'm'), body]))],
    ['a carried header', sized(Buffer.concat([map('r', 'x-basic-properties', carried), body]))],
    ['an annotation after the body', sized(Buffer.concat([body, map('r', NAME, 'm')]))],
    ['a compressed annotation', subBatch([body, annotated], 'gzip')],
  ])('cannot be forged as %s', async (_, entry) => {
    const { client } = await withStream({ broker })
    expect(await client.publish(0, [[1, sized(Buffer.concat([map('r', 'x-other', 'm'), body]))]])).toEqual([1])
    client.write(publishFrame(0, [[2, entry]]))
    expect(await client.drain()).toMatchObject([['close', { code: preconditionFailed }]])
  })

  test('can be passed on by an impersonator', async () => {
    const { cluster, client } = await withStream({ broker })
    await cluster.commit({ kind: 'setUserTags', name: 'guest', tags: ['impersonator'] } as never)
    expect(await client.publish(0, [[1, sized(annotated)]])).toEqual([1])
  })
})
