import { Code, described } from '@warren/amqp10'
import { symbolValue } from '@warren/amqp10-codec'
import { promisesSettled } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import {
  amqp10Content,
  amqp091Content,
  annotations,
  data,
  encode,
  header,
  hex,
  NULL,
  properties,
  typed,
} from '../../../amqp10-codec/test-support/messages.ts'
import { deliveryOf, FakeAmqp10Connection } from '../../test-support/fake-connections.ts'
import { Ended } from '../client/amqp10-session.ts'
import { Amqp10Source } from './amqp10-source.ts'

function setUp({ isStored = false, isRabbitmq = true, ...options } = {}) {
  const connection = Object.assign(new FakeAmqp10Connection(), { isRabbitmq })
  const source = new Amqp10Source(connection, { address: '/queues/q', ...options }, isStored)
  const deliveries = []
  const owner = {
    turnEnded: vi.fn(),
    delivered: (...delivery) =>
      deliveries.push({
        ...deliveryOf(...delivery),
        isRedelivered: source.isRedelivered,
        isAmqp10: source.original !== undefined,
      }),
  }
  source.listen(owner)
  return { connection, source, deliveries, owner }
}

/** A consumer that has received deliveries with these ids. */
async function consuming(prefetch: number, ids: readonly number[] = [], options = {}) {
  const world = setUp(options)
  await world.source.consume('tag', prefetch)
  for (const id of ids) world.connection.deliver(id, data(`message ${id}`))
  world.connection.endTurn()
  return world
}

test.each([
  [10, 10],
  [0, 65_535],
])('a prefetch count of %i grants a credit of %i', async (prefetch, credit) => {
  const { source, connection } = setUp()

  await source.consume('tag', prefetch)

  expect([...connection.links.values()]).toEqual([{ address: '/queues/q', isReceiver: true }])
  expect(connection.sent).toEqual([{ kind: 'flow', credit, isDraining: false }])
})

test('deliveries are numbered from 1, whatever their ids are', async () => {
  const { deliveries, owner } = await consuming(5, [7, 9])

  expect(deliveries).toMatchObject([
    { tag: 1, body: 'message 7', isAmqp10: true },
    { tag: 2, body: 'message 9' },
  ])
  expect(owner.turnEnded).toHaveBeenCalled()
})

test('the credit is the prefetch count minus the unsettled deliveries', async () => {
  const { source, connection } = await consuming(3, [0, 1, 2])

  source.settle(2, true, true)
  source.flush()

  expect(connection.requests('flow').map(({ credit }) => credit)).toEqual([3, 2])
})

test('a flush during the attach grants no credit yet', async () => {
  const { source, connection } = setUp()

  const started = source.consume('tag', 1)
  source.flush()

  expect(connection.sent).toEqual([])
  await started
})

test.each([
  ['one delivery', [[2, false]], ['6-6']],
  ['all deliveries', [[5, true]], ['5-7', '10-11']],
  [
    'the rest after a single one',
    [
      [2, false],
      [3, true],
    ],
    ['6-6', '5-5', '7-7'],
  ],
  [
    'the last and then all',
    [
      [5, false],
      [5, true],
    ],
    ['11-11', '5-7', '10-10'],
  ],
  [
    'a delivery twice',
    [
      [1, false],
      [1, false],
      [2, true],
    ],
    ['5-5', '6-6'],
  ],
])('acknowledging %s accepts each range of consecutive ids once', async (_, acknowledgements, ranges) => {
  const { source, connection } = await consuming(5, [5, 6, 7, 10, 11])

  for (const [tag, multiple] of acknowledgements) source.settle(tag, multiple, true)
  source.flush()

  expect(connection.requests('disposition').map(({ first, last }) => `${first}-${last}`)).toEqual(ranges)
})

test('a requeued delivery is released', async () => {
  const { source, connection } = await consuming(1, [4])

  source.settle(1, false, false)
  source.flush()

  expect(connection.requests('disposition')).toMatchObject([{ first: 4, outcome: Code.released }])
})

test('in the mode no-ack, a delivery that the broker has not settled is accepted at once', async () => {
  const { connection } = await consuming(1, [4], { isSettled: true })

  expect(connection.requests('disposition')).toMatchObject([{ first: 4, outcome: Code.accepted }])
})

test('a delivery that the broker has settled does not count towards the prefetch', async () => {
  const { connection } = await consuming(1)

  connection.deliver(0, data(), true)
  connection.endTurn()

  expect(connection.link.credit).toBe(1)
})

test('a cancel drains the link, and detaches it when the deliveries under way are settled', async () => {
  const { source, connection } = await consuming(1)

  void source.cancel('tag')
  await promisesSettled()
  expect(connection.sent.at(-1)).toEqual({ kind: 'flow', credit: 1, isDraining: true })

  connection.deliver(0, data())
  connection.endTurn()
  await promisesSettled()
  expect(connection.links.size).toBe(1)

  source.settle(1, false, true)
  source.flush()
  await promisesSettled()
  expect(connection.links.size).toBe(0)

  await source.consume('next', 2)
  expect(connection.link.credit).toBe(2)
})

test('a link without credit is not drained', async () => {
  const { source, connection } = await consuming(1, [0])

  void source.cancel('tag')

  expect(connection.requests('flow')).toMatchObject([{ isDraining: false }])
})

test('a second consumer takes over the link, which the cancel of the first leaves attached', async () => {
  const { source, connection } = await consuming(1)

  await source.consume('next', 10)
  await source.cancel('tag')

  expect(Array.from(connection.links.keys(), ({ credit }) => credit)).toEqual([10])
})

test('a cancel without a link does nothing', async () => {
  await expect(setUp().source.cancel('')).resolves.toBeUndefined()
})

test('pausing the source pauses its connection until it resumes', () => {
  const { source, connection } = setUp()

  source.pause()
  expect(connection.isPaused).toBe(true)

  source.resume()
  expect(connection.isPaused).toBe(false)
})

test.each([
  [{ offset: 0 }, typed('ulong', 0)],
  [{ timeMs: 5_000 }, typed('timestamp', 5_000)],
])("the stream position %o becomes RabbitMQ's offset filter", async (start, value) => {
  const { source, connection } = setUp()
  const descriptor = symbolValue('rabbitmq:stream-offset-spec')

  await source.consume('tag', 1, start)

  expect(connection.links.get(connection.link).filter).toEqual([descriptor, { type: 'described', descriptor, value }])
})

test.each([true, false])('the source is a stream if the broker confirms the filter: %s', async (isFiltered) => {
  const { source, connection } = setUp()
  connection.onAttach = (link) => {
    link.isFiltered = isFiltered
  }

  expect(await source.attachToStream({ offset: 1 }, false)).toBe(isFiltered)
  expect(connection.link.credit).toBe(0)
})

const ended = (condition: string) => new Ended('link', described(Code.error, [symbolValue(`amqp:${condition}`)]))

function attachRefused(address: string, error: Error, wasStream: boolean): Promise<boolean> {
  const { source, connection } = setUp({ address })
  connection.onAttach = () => {
    throw error
  }
  return source.attachToStream({ offset: 1 }, wasStream)
}

test.each([
  ['not-implemented', true],
  ['internal-error', false],
])('another broker that refuses the filter with %s has no stream', async (condition, wasStream) => {
  expect(await attachRefused('q', ended(condition), wasStream)).toBe(false)
})

test.each([
  ['a refusal by RabbitMQ 4', '/queues/q', ended('not-implemented'), false],
  ['a missing source', 'q', ended('not-found'), false],
  ['a lost connection', 'q', new Error('connection reset'), false],
  ['an internal error of a known stream', 'q', ended('internal-error'), true],
])('%s fails the attach to a stream', async (_, address, error, wasStream) => {
  await expect(attachRefused(address, error, wasStream)).rejects.toBe(error)
})

const firstAcquirer = (encoded: string) => header(NULL, NULL, NULL, hex(encoded))

test.each([
  ['RabbitMQ', 'first-acquirer', false, firstAcquirer('41')],
  ['RabbitMQ', 'first-acquirer in two bytes', false, firstAcquirer('56 01')],
  ['RabbitMQ', 'first-acquirer false', true, header(NULL, NULL, NULL, hex('42'), NULL)],
  ['RabbitMQ', 'first-acquirer false in two bytes', true, firstAcquirer('56 00')],
  ['RabbitMQ', 'an empty header', true, header()],
  ['another broker', 'an empty header', false, header()],
  ['another broker', 'a delivery count', true, header(NULL, NULL, NULL, hex('41'), typed('uint', 1))],
  ['another broker', 'x-delivery-count', true, annotations({ 'x-delivery-count': typed('long', 1) })],
])('a message from %s with %s is redelivered: %s', async (broker, _, isRedelivered, first) => {
  const { connection, deliveries } = await consuming(1, [], { isRabbitmq: broker === 'RabbitMQ' })

  connection.deliver(0, encode(first, data()))

  expect(deliveries).toMatchObject([{ isRedelivered }])
})

test('bytes that are not an AMQP 1.0 message become the body of a message', async () => {
  const { connection, deliveries } = await consuming(1)

  connection.deliver(0, Buffer.from('plain text'))

  expect(deliveries).toMatchObject([{ body: 'plain text', isAmqp10: false, isRedelivered: false }])
})

test('a stored content has its own redelivered flag, and an original only if it was published with AMQP 1.0', async () => {
  const { connection, deliveries } = await consuming(2, [], { isStored: true })

  connection.deliver(0, encode(Buffer.of(1), amqp10Content(properties({ subject: 's' }), data('first'))))
  connection.deliver(1, encode(Buffer.of(0), amqp091Content({}, Buffer.from('second'))))

  expect(deliveries).toMatchObject([
    { routingKey: 'key', body: 'first', isRedelivered: true, isAmqp10: true },
    { routingKey: 'key', body: 'second', isRedelivered: false, isAmqp10: false },
  ])
})
