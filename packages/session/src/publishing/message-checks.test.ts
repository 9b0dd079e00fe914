import { plainToTable, TABLE_DEPTH_MAX } from '@warren/codec'
import { REPLY_QUEUE } from '@warren/model'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { contentError, senderSelectedKeys, sizeError } from './message-checks.ts'

const errorOf = (properties: object) => contentError({ name: 'ann', tags: [] }, properties)

test('a body may have exactly the maximum size', () => {
  const broker = { config: { messageBytesMax: 10 }, account: new NodeMemory({}).open() }
  expect(sizeError(broker, 10)).toBeUndefined()
  expect(sizeError(broker, 11)).toEqual({ kind: 'messageTooLarge', bytes: 11, max: 10 })
})

test.each([
  [192, 96],
  [100, 64],
  [0, 4000],
])('after the watermark is set to %i MiB, a body of more than %i MiB can never fit', (watermark, maxMib) => {
  const memory = new NodeMemory({})
  memory.setWatermark(watermark * 1024 ** 2)
  const broker = { config: { messageBytesMax: Number.POSITIVE_INFINITY }, account: memory.open() }
  const max = maxMib * 1024 ** 2

  expect(sizeError(broker, max)).toBeUndefined()
  expect(sizeError(broker, max + 1)).toEqual({ kind: 'messageTooLarge', bytes: max + 1, max, exceedsMemory: true })
})

test.each([
  ['noReplyConsumer', { replyTo: REPLY_QUEUE }],
  ['invalidKeyHeader', { headers: plainToTable({ CC: 'q' }) }],
])('the check before a batch finds the error %s', (kind, properties) => {
  expect(errorOf(properties)).toMatchObject({ kind })
})

test.each([
  ['315360000000', undefined],
  ['315360000001', '{value_too_large,315360000001}'],
  ['1s', '{leftover_string,"s"}'],
  ['1\x01', '{leftover_string,[1]}'],
])('the expiration %j has the problem %s', (expiration, problem) => {
  expect(errorOf({ expiration })?.problem).toBe(problem)
})

test.each(['array', 'table'])('headers may nest values of the type %s up to the depth limit', (type) => {
  const nested = (depth: number) => {
    let value: object = { type: 'bool', value: true }
    for (let level = 1; level < depth; level += 1)
      value = { type, value: [type === 'array' ? value : { name: 'n', value }] }
    return { headers: [{ name: 'n', value }] }
  }

  expect(errorOf(nested(TABLE_DEPTH_MAX))).toBeUndefined()
  expect(errorOf(nested(TABLE_DEPTH_MAX + 1))).toMatchObject({ error: { kind: 'tooDeep' } })
})

test('only the strings in CC and BCC are routing keys', () => {
  expect(senderSelectedKeys(plainToTable({ CC: ['a', 1], BCC: [true, 'b'] }))).toEqual(['a', 'b'])
})
