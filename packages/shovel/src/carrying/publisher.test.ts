import {
  type BasicProperties,
  ByteWriter,
  encodeContentHeader,
  FRAME_BYTES_DEFAULT,
  longstr,
  plainToTable,
} from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { connectedCarrier, FRAME_MAX, OVERSIZED } from '../../test-support/peers/carrier-setup.ts'
import { CARRYING } from '../client/client-connection.ts'
import { withField } from '../shovels/forward-headers.ts'
import { type PublishRules, ShovelPublisher } from './publisher.ts'

const ADDRESS = Buffer.from([0, 1, 0x6b])
const ADDED = { name: 'added', value: longstr('yes') }

/** A header frame in which each "~" is replaced by 0xff, a byte that is invalid in UTF-8. */
function headerFrame(properties: BasicProperties): Buffer {
  const writer = new ByteWriter()
  encodeContentHeader(properties, 0, CARRYING, writer)
  return Buffer.from(writer.view().map((byte) => (byte === 0x7e ? 0xff : byte)))
}

/** The header frame that is published for a delivery without a body. */
function published(frame: Buffer, rewrite: PublishRules['rewrite']): Buffer {
  const source = Buffer.concat([ADDRESS, frame])
  const writer = new ByteWriter()
  const publisher = new ShovelPublisher({ exchange: undefined, routingKey: undefined, isMandatory: false, rewrite })
  publisher.publish(writer, FRAME_BYTES_DEFAULT, source, 0, ADDRESS.length, ADDRESS.length, source.length)
  return writer.view().subarray(8 + writer.buffer.readUInt32BE(3))
}

function addHeader(properties: BasicProperties): BasicProperties {
  return { ...properties, headers: withField(properties.headers ?? [], ADDED.name, ADDED.value) }
}

test('properties that are not UTF-8 keep their bytes when others are rewritten', () => {
  const kept = { contentType: 'a~', deliveryMode: 2, correlationId: '~'.repeat(200), timestamp: 7, clusterId: '~' }
  const frame = headerFrame({ ...kept, messageId: 'old~', userId: 'guest' })
  const changes = { priority: 3, messageId: 'new', userId: undefined }
  expect(published(frame, (properties) => addHeader({ ...properties, ...changes }))).toEqual(
    headerFrame({ ...kept, ...changes, headers: [ADDED] }),
  )
})

test('header names that are not UTF-8 keep their bytes when a header is added', () => {
  const inner = { name: 'inner~', value: longstr('~') }
  const headers = [{ name: 'outer~', value: { type: 'table', value: [inner] } as const }, inner]
  expect(published(headerFrame({ headers, appId: 'app' }), addHeader)).toEqual(
    headerFrame({ headers: [...headers, ADDED], appId: 'app' }),
  )
})

test.each([undefined, addHeader])('CC and BCC headers that are not arrays are renamed (%#)', (rewrite) => {
  const text = longstr('ann@example.com')
  const added = rewrite === undefined ? [] : [ADDED]
  const keys = { name: 'CC', value: { type: 'array', value: [text] } as const }
  for (const [name, renamed] of [
    ['CC', 'x-original-cc'],
    ['BCC', 'x-original-bcc'],
    ['ACC', 'ACC'],
  ])
    expect(published(headerFrame({ headers: [{ name, value: text }] }), rewrite)).toEqual(
      headerFrame({ headers: [{ name: renamed, value: text }, ...added] }),
    )
  expect(published(headerFrame({ headers: [keys] }), rewrite)).toEqual(headerFrame({ headers: [keys, ...added] }))
})

describe.each([
  ['copied', undefined],
  ['rewritten', (properties: BasicProperties) => properties],
])('with %s properties', (_, rewrite) => {
  test.each([0, 1, FRAME_MAX - 8, FRAME_MAX - 7, 25_000])(
    'a body of %i bytes arrives on the message channel, within frame_max',
    async (bytes) => {
      const { source, destination } = await connectedCarrier({}, { rewrite })
      const body = '0123456789'.repeat(2500).slice(0, bytes)
      const handshakeCount = destination.frames.length
      source.socket.send(source.deliveryFrames({ body }, 7))

      expect(destination.bodies).toEqual([body])
      for (const frame of destination.frames.slice(handshakeCount)) {
        expect(frame.channel).toBe(CARRYING)
        expect(frame.bytes).toBeLessThanOrEqual(FRAME_MAX)
      }
    },
  )

  test('a header frame of exactly frame_max is published', async () => {
    const { source, destination } = await connectedCarrier({}, { rewrite })
    const padded = (bytes: number) => ({ headers: plainToTable({ padding: 'x'.repeat(bytes) }) })
    source.deliver({ properties: padded(FRAME_MAX - headerFrame(padded(0)).length) })
    expect(destination.bodies).toEqual(['m1'])
  })

  test('an oversized message takes a sequence number, and the next one keeps its address (SHOVEL-6)', async () => {
    const { source, destination } = await connectedCarrier({}, { rewrite, exchange: undefined })
    source.deliver(OVERSIZED, {})
    expect(destination.published).toMatchObject([
      { exchange: '', routingKey: '', body: '' },
      { exchange: 'origin', routingKey: 'key', body: 'm2' },
    ])
  })
})

test('a property with the value CC is not mistaken for a header', () => {
  const frame = headerFrame({ type: 'CC', appId: 'app' })
  expect(published(frame, undefined)).toEqual(frame)
})

test('valid headers keep their names when an invalid one is renamed', () => {
  const withHeader = (name: string) => headerFrame({ headers: plainToTable({ own: 1, CC: ['key'], [name]: 'text' }) })
  expect(published(withHeader('BCC'), undefined)).toEqual(withHeader('x-original-bcc'))
})
