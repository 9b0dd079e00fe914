import { expect, test } from 'vitest'
import { chunksOf } from '../http/reply.ts'
import { messageList } from './message-json.ts'

/** The chunks of the response for one message whose body is cut into parts of this size. */
async function chunksFor(body: Buffer, partBytes: number, options = {}) {
  const bodyParts = Array.from({ length: Math.ceil(body.length / partBytes) }, (_, at) =>
    body.subarray(at * partBytes, (at + 1) * partBytes),
  )
  const message = { tag: 1, redelivered: false, exchange: '', routingKey: 'k', properties: {}, bodyParts }
  const reply = await messageList([{ ...message, bodyBytes: body.length }], {
    encoding: 'auto',
    shownBytesMax: Number.POSITIVE_INFINITY,
    ...options,
  })
  return [...chunksOf(reply)]
}

const shown = async (...given) => JSON.parse((await chunksFor(...given)).join(''))[0]
const TEXT = '\ufeffa"\\\n\u0000é€😀z'

test.each([1, 2, 3, 4, 5, 100])('characters and base64 groups may span parts of %i bytes', async (partBytes) => {
  const body = Buffer.from(TEXT)
  expect(await shown(body, partBytes)).toMatchObject({ payload: TEXT, payload_encoding: 'string' })
  expect(await shown(body, partBytes, { encoding: 'base64' })).toMatchObject({ payload: body.toString('base64') })
})

test('a body that is truncated within a character is shown as base64, with its whole size', async () => {
  const body = Buffer.from('ab€')
  expect(await shown(body, 2, { shownBytesMax: 3 })).toMatchObject({
    payload: body.toString('base64', 0, 3),
    payload_encoding: 'base64',
    payload_bytes: 5,
  })
})

test.each([
  [-1, 'abcd'],
  [-3, 'ab'],
  [-9, ''],
])('a limit of %i cuts bytes from the end of the body', async (shownBytesMax, payload) => {
  expect(await shown(Buffer.from('abcde'), 2, { shownBytesMax })).toMatchObject({ payload, payload_bytes: 5 })
})

test('an empty body is an empty text', async () => {
  expect(await shown(Buffer.alloc(0), 1)).toMatchObject({ payload: '', payload_encoding: 'string' })
})

test('no chunk of the response holds much of a large body', async () => {
  const chunks = await chunksFor(Buffer.alloc(2_000_000, 'x'), 131_072)
  expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(200_000)
  expect(JSON.parse(chunks.join(''))[0].payload).toHaveLength(2_000_000)
})
