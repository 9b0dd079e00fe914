import { plainToTable } from '@warren/codec'
import { promisesSettled } from '@warren/fakes'
import { describe, expect, test } from 'vitest'
import { openScripted, STREAM } from '../../test-support/scripted-node.ts'

const LOCATOR = 'x-queue-leader-locator'
const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index))

function start() {
  const opened = openScripted()
  const { node, channel, done } = opened
  const { streams } = channel
  /** The last effect of the request. */
  const outcome = async () => {
    const effects = node.run()
    for (let round = 0; channel.isBusy; round += 1) {
      expect(round).toBeLessThan(100)
      await promisesSettled()
      effects.push(...node.run())
    }
    return effects.at(-1)
  }
  /** By default `s`, with the partitions `s-0` and `s-1`. */
  const create = (more = {}, table = {}) => {
    const spec = { name: 's', partitions: ['s-0', 's-1'], bindingKeys: numbers(2), ...more }
    streams.createSuperStream({ ...spec, arguments: plainToTable({ ...STREAM, ...table }) }, done)
    return outcome()
  }
  return { ...opened, streams, outcome, create }
}

describe('creating', () => {
  test.each([
    [{}, 'balanced'],
    [{ [LOCATOR]: 'client-local' }, 'client-local'],
  ])('with the arguments %j, the partitions are counted once and have the locator %s', async (table, locator) => {
    const { node, create } = start()
    expect([await create({}, table), await create({}, table)]).toEqual([{ done: [true] }, { done: [false] }])
    expect(node.queue('s-0').record.arguments).toEqual(plainToTable({ ...STREAM, [LOCATOR]: locator }))
    expect(node.context.counters).toMatchObject({ queuesDeclared: 2 })
  })

  test.each([
    ['has more than 1000 partitions', { partitions: numbers(1_001) }],
    ['needs one binding key for each partition', { partitions: numbers(1_000) }],
    ['names a partition twice', { partitions: ['p', 'p'] }],
    ['has an empty or reserved name', { partitions: ['p', ''] }],
    ['has an empty or reserved name', { name: 'amq.s' }],
    ['has a name or key above 255 bytes', { bindingKeys: ['k', 'k'.repeat(256)] }],
  ])('a super stream that %s is refused', async (problem, spec) => {
    expect(await start().create(spec)).toMatchObject({ kind: 'invalidCommand', problem })
  })

  test('a key of 255 bytes is accepted', async () => {
    expect(await start().create({ bindingKeys: ['k', 'k'.repeat(255)] })).toEqual({ done: [true] })
  })

  test('it needs permissions on the partitions, and a quorum', async () => {
    const { node, create } = start()
    node.service.permit('guest', { write: '^s-0$' })
    expect(await create()).toMatchObject({ kind: 'accessRefused', name: 's-1' })
    node.service.permit('guest')
    node.service.propose = (_command, respond) =>
      respond({ ok: false, error: { kind: 'unavailable', text: 'no quorum' } })
    expect(await create()).toMatchObject({ kind: 'timedOut', reason: 'no quorum' })
  })
})

describe('deleting', () => {
  test('the partitions are deleted before the exchange', async () => {
    const { node, streams, create, done } = start()
    await create()
    streams.deleteSuperStream('s', done)
    expect(node.run()).toEqual(['s-0: delete', 's-1: delete', 'propose deleteExchange', 'done'])
  })

  test.each([
    ['', { kind: 'systemExchange' }],
    ['amq.fanout', { kind: 'systemExchange' }],
    ['ordinary', { problem: 'is not a super stream' }],
    ['missing', { kind: 'notFound', entity: 'exchange' }],
    ['empty', 'done'],
  ])("deleting '%s' ends with %j, and no stream is deleted", (name, outcome) => {
    const { node, streams, done } = start()
    node.declare('stream', STREAM)
    for (const exchange of ['ordinary', 'empty']) node.service.addExchange(exchange, 'fanout')
    for (const exchange of ['ordinary', 'amq.fanout']) node.service.bind(exchange, 'stream')
    streams.deleteSuperStream(name, done)
    const effects = node.run()
    expect([effects.at(-1), effects.includes('stream: delete')]).toMatchObject([outcome, false])
  })
})

test('any permission on the exchange is enough to route a key, and only streams are reported', async () => {
  const { node, streams, create, done } = start()
  await create()
  node.service.bind('s', 'q', '1')
  node.service.permit('guest', { configure: '', read: '', write: '^s$' })
  streams.route('1', 's', done)
  expect(node.run()).toEqual([{ done: [['s-1']] }])
})
