import { SUB_BATCH_PLAIN_BYTES_MAX } from '@warren/codec'
import { scanUnits } from '@warren/kernel'
import { sized, subBatch } from '@warren/testkit/streams'
import { expect, test, vi } from 'vitest'
import { EntryChecker } from './entry-checker.ts'

/** Message annotations with an array of 1,000 nulls, which have no width, and a body. */
const ENTRY = sized(Buffer.from('005372c10e02a30178f000000005000003e840005375a00161', 'hex'))

test('values without width are charged like bytes', () => {
  const charge = vi.fn()
  const checker = new EntryChecker({
    scheduler: { charge },
    broker: { account: { node: { messageBytesMax: 2 ** 30 } }, config: { messageBytesMax: 100 } },
  })
  for (let i = 0; i < 1_000; i += 1) expect(checker.check(ENTRY, 0, ENTRY.length)).toBeUndefined()
  checker.endBatch()
  expect(charge.mock.calls[0][0]).toBeGreaterThan(scanUnits(900_000))
})

function start(config = {}) {
  const host = { principal: { permissions: {}, tags: [] } }
  const checker = new EntryChecker({
    host,
    scheduler: { charge() {} },
    broker: { account: { node: { messageBytesMax: 2 ** 30 } }, config: { messageBytesMax: 100, ...config } },
  })
  return { checker, check: (entry: Buffer) => checker.check(entry, 0, entry.length) }
}

test('a message may have exactly the maximum size', () => {
  const { check } = start()

  expect(check(sized('x'.repeat(100)))).toBeUndefined()
  expect(check(sized('x'.repeat(101)))).toEqual({
    isTooLarge: true,
    text: 'message of 101 bytes exceeds the maximum of 100',
  })
})

test('the limit on values without width applies to each batch', () => {
  const { checker, check } = start()

  const problems = Array.from({ length: 1_100 }, () => check(ENTRY))
  expect(problems.at(-1).text).toContain('empty array elements')

  checker.endBatch()
  expect(check(ENTRY)).toBeUndefined()
})

test.each([
  [0, false],
  [1, true],
])('a sub-batch that claims %i bytes above the maximum is too large: %s', (excess, isTooLarge) => {
  const entry = subBatch(['m'], 'gzip')
  entry.writeUInt32BE(SUB_BATCH_PLAIN_BYTES_MAX + excess, 3)

  expect(start().check(entry)).toMatchObject({ isTooLarge })
})

test('a batch ends after 4 MiB of sub-batches', () => {
  const { check } = start({ messageBytesMax: 65_536 })
  const entry = subBatch(['x'.repeat(65_536 - 4)])

  expect(Array.from({ length: 70 }, () => check(entry)).indexOf('batchFull')).toBe(64)
})

test.each([[true], [false]])('an MQTT client id is refused only while the broker sets it: %s', (stampsClientId) => {
  // An AMQP 1.0 message with one message annotation and a data section.
  const entry = sized(Buffer.from('\0Sr\xc1\x1a\x02\xa3\x14x-opt-mqtt-client-id\xa1\x01c\0Su\xa0\x01m', 'latin1'))

  const problem = start({ incomingInterceptors: { stampsClientId } }).check(entry)

  expect(problem?.text).toEqual(stampsClientId ? expect.stringContaining('x-opt-mqtt-client-id') : undefined)
})
