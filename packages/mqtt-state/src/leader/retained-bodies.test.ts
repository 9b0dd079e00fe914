import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { CountingLog } from '../../test-support/counting-log.ts'
import { mqttContent } from '../../test-support/fake-node.ts'
import { RetainedBodies } from './retained-bodies.ts'

const GONE = 99

function open(content = mqttContent('t')) {
  const [log, account, fetches] = [new CountingLog(), new NodeMemory(new ManualTime()).open(), []]
  const fetch = (_uid, indexes, done) =>
    fetches.push(() =>
      done(indexes.map((index) => (index === GONE ? undefined : { content, expiresAtMs: Number.POSITIVE_INFINITY }))),
    )
  const bodies = new RetainedBodies({ fetch }, log, account)
  /** The returned array receives the positions. */
  function read(...indexes: number[]) {
    const positions = []
    bodies.read(1, indexes, (all) => positions.push(...all.map((body) => body?.position)))
    return positions
  }
  function load(...indexes: number[]) {
    const positions = read(...indexes)
    fetches.shift()()
    return positions
  }
  return { log, account, bodies, fetches, read, load }
}

test('concurrent and later readers share one fetch', () => {
  const { log, fetches, read, load } = open()

  const first = read(1, GONE)
  const second = load(1, GONE)

  expect(first).toEqual([log.held[0], undefined])
  expect(second).toEqual(first)
  expect(read(1)).toEqual(log.held)
  expect(fetches).toEqual([])
})

test('a message that two fetches return is stored once', () => {
  const { load } = open()
  const [position] = load(2)

  expect(load(1, 2)[1]).toBe(position)
})

test('a sweep releases the messages that were not read since the previous sweep', () => {
  const { log, account, bodies, read, load } = open()
  load(1, 2)
  bodies.sweep()

  const used = read(2)
  bodies.sweep()
  expect(log.held).toEqual(used)
  expect(used).toHaveLength(1)

  bodies.sweep()
  expect(log.held).toEqual([])
  expect(account.bytesOf('cache')).toBe(0)
})

test('the messages are charged as a cache, and are fetched again after it is reclaimed', () => {
  const { log, account, bodies, load } = open()
  load(1)
  expect(account.bytesOf('cache')).toBeGreaterThan(0)

  bodies.reclaim()

  expect(log.held).toEqual([])
  expect(load(1)).toHaveLength(1)
})

test('a damaged body is replaced from the leader', () => {
  const { log, load } = open()
  const [damaged] = load(1)
  log.damage.add(damaged)

  const [position] = load(1)

  expect(position).not.toBe(damaged)
  expect(log.held).toEqual([position])
})

test('a read of large messages returns only the first ones', () => {
  const { read, load } = open(mqttContent('t', { body: 'x'.repeat(100_000) }))
  const positions = load(1, 2, 3)

  expect(read(1, 2, 3)).toEqual(positions.slice(0, 2))
})
