import { Code } from '@warren/amqp10'
import { promisesSettled } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { FakeAmqp10Connection, FakeBasicConnection } from '../../test-support/fake-connections.ts'
import { addressOf, ONE_QUEUE } from '../carrying/repeats.ts'
import { Amqp10Destination } from './amqp10-destination.ts'

/** A record of `Amqp10Publisher`: its length in 4 bytes, that of the address in 2, the address and the message. */
function record(address: string, text: string): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(6), Buffer.from(address + text)])
  bytes.writeUInt32BE(bytes.length - 4)
  bytes.writeUInt16BE(address.length, 4)
  return bytes
}

const toQueue = (text: string) => record('/queues/q', text)
const basicPublish = (text: string) => record('', text)
const OVERSIZED = record('', '')

function setUp({ hasBasic = true, listens = true } = {}) {
  const amqp10 = new FakeAmqp10Connection()
  const basic = new FakeBasicConnection()
  const accepted = vi.fn()
  const connect = vi.fn(async () => amqp10)
  const destination = new Amqp10Destination({ connect, basic: hasBasic ? basic : undefined, accepted })
  /** The first outcome of each publish, by its number. */
  const outcomes: Record<number, boolean> = {}
  const settled = vi.fn((tag, multiple, positive) => {
    for (let one = multiple ? 1 : tag; one <= tag; one += 1) outcomes[one] ??= positive
  })
  const owner = { settled, turnEnded: vi.fn(), drained: vi.fn(), lost: vi.fn() }
  if (listens) destination.listen(owner)
  return {
    amqp10,
    basic,
    accepted,
    connect,
    destination,
    outcomes,
    owner,
    transfers: () => amqp10.requests('transfer').map(({ text }) => text),
    frames: () =>
      basic
        .requests('frames')
        .map(({ text }) => text)
        .join(''),
    publish(...records: Buffer[]) {
      for (const each of records) destination.out.bytes(each)
      destination.flush()
      return promisesSettled()
    },
    settle(first: number, last = first, outcome = Code.accepted) {
      amqp10.owner.settled(first, last, { outcome })
      amqp10.endTurn()
      return promisesSettled()
    },
    confirm(tag: number) {
      basic.owner.settled(tag, true, true)
      basic.owner.turnEnded()
      return promisesSettled()
    },
  }
}

test('messages are sent in order over one connection, with one link for each address', async () => {
  const { publish, amqp10, connect } = setUp()

  await Promise.all([publish(record('a', '1'), record('b', '2')), publish(record('a', '3'))])

  expect(amqp10.sent.map(({ address, text }) => `${address} ${text}`)).toEqual(['a 1', 'b 2', 'a 3'])
  expect([...amqp10.links.values()]).toEqual(
    ['a', 'b'].map((address) => ({ address, isReceiver: false, isPatient: true })),
  )
  expect(connect).toHaveBeenCalledOnce()
})

test('AMQP 0-9-1 publishes open no AMQP 1.0 connection', async () => {
  const { publish, frames, connect } = setUp()

  await publish(basicPublish('1'), basicPublish('2'))

  expect(frames()).toBe('12')
  expect(connect).not.toHaveBeenCalled()
})

test('a message that exceeds the session window continues where it stopped', async () => {
  const { publish, amqp10, transfers } = setUp()
  amqp10.windowBytes = 3
  await publish(toQueue('first'))
  await publish(toQueue('second'))
  expect(transfers()).toEqual(['fir'])

  amqp10.windowBytes = 100
  amqp10.endTurn()

  expect(transfers()).toEqual(['fir', 'st', 'second'])
})

test('the unsent bytes include unflushed records, waiting records and the output of both connections', async () => {
  const { publish, amqp10, basic, destination } = setUp()
  amqp10.windowBytes = 2
  await publish(toQueue('1'))
  await publish(toQueue('2'), toQueue('waiting'))

  destination.out.bytes(toQueue('new'))
  amqp10.unsentBytes = 100
  basic.unsentBytes = 1_000

  expect(destination.unsentBytes).toBe(toQueue('waiting').length + toQueue('new').length + 1_100)
})

test('the protocol changes only when all earlier publishes are settled, and their numbers continue', async () => {
  const { publish, transfers, frames, settle, confirm, outcomes } = setUp()
  await publish(basicPublish('1'), toQueue('2'), toQueue('3'), basicPublish('4'))
  expect(transfers()).toEqual([])

  await confirm(1)
  await settle(0)
  expect(transfers()).toEqual(['2', '3'])
  expect(frames()).toBe('1')

  await settle(1, 1, Code.rejected)
  expect(frames()).toBe('14')

  await confirm(2)
  expect(outcomes).toEqual({ 1: true, 2: true, 3: false, 4: true })
})

test('a repeated confirm does not settle a publish of the other protocol', async () => {
  const { publish, settle, confirm, outcomes } = setUp()
  await publish(basicPublish('1'), toQueue('2'), basicPublish('3'))

  await confirm(1)
  await confirm(1)
  expect(outcomes).toEqual({ 1: true })

  await settle(0)
  await settle(0)
  expect(outcomes).toEqual({ 1: true, 2: true })
})

test.each([
  [0, 1, { 1: true, 2: true }],
  [1, 2, { 2: true, 3: true }],
  [3, 3, { 4: true }],
])('a disposition of the deliveries %i to %i confirms only their publishes', async (first, last, expected) => {
  const { publish, settle, outcomes, accepted } = setUp()
  await publish(...['1', '2', '3', '4'].map(toQueue))

  await settle(first, last)

  expect(outcomes).toEqual(expected)
  expect(accepted.mock.calls).toEqual([[last - first + 1]])
})

test('a range that starts with settled deliveries becomes one cumulative confirm, even if it is repeated', async () => {
  const { publish, settle, owner } = setUp()
  await publish(...['1', '2', '3'].map(toQueue))
  await settle(0)
  owner.settled.mockClear()

  await settle(0, 2)
  await settle(0, 2)

  expect(owner.settled.mock.calls).toEqual([[3, true, true]])
})

test.each(['rejected', 'released', 'modified'])('the outcome %s is a negative confirm', async (outcome) => {
  const { publish, settle, outcomes, accepted } = setUp()
  await publish(toQueue('1'))

  await settle(0, 0, Code[outcome])

  expect(outcomes).toEqual({ 1: false })
  expect(accepted).not.toHaveBeenCalled()
})

test('an oversized message is confirmed in its turn without being sent (SHOVEL-6)', async () => {
  const { publish, settle, outcomes, transfers } = setUp({ hasBasic: false })
  await publish(toQueue('1'), OVERSIZED, toQueue('3'))
  expect(outcomes).toEqual({})

  await settle(0)
  expect(outcomes).toEqual({ 1: true, 2: true })
  expect(transfers()).toEqual(['1', '3'])

  await settle(1)
  expect(outcomes[3]).toBe(true)
})

test('the owner receives the confirm of an oversized message after the flush has returned', async () => {
  const { publish, outcomes, owner } = setUp({ hasBasic: false })

  const published = publish(OVERSIZED)
  expect(outcomes).toEqual({})

  await published
  expect(outcomes).toEqual({ 1: true })
  expect(owner.turnEnded).toHaveBeenCalled()
})

test('a link that is attached in advance sets the size limit, and reports to a later owner', async () => {
  const { destination, amqp10, owner } = setUp({ hasBasic: false, listens: false })
  amqp10.onAttach = (link) => {
    link.messageBytesMax = 500
  }

  await destination.attach('/queues/q')
  destination.listen(owner)
  amqp10.owner.drained()

  expect(destination.frameBytesMax).toBe(500)
  expect(owner.drained).toHaveBeenCalled()
})

test('at the limit of 128 links, all are detached once their publishes are settled', async () => {
  const { publish, settle, amqp10, transfers } = setUp()
  await publish(...Array.from({ length: 129 }, (_, key) => record(`key ${key}`, 'm')), record('key 0', 'm'))
  expect(transfers()).toHaveLength(128)

  await settle(0, 127)

  expect(transfers()).toHaveLength(130)
  expect(Array.from(amqp10.links.values(), ({ address }) => address)).toEqual(['key 128', 'key 0'])
})

test('a refused address is reported as the loss of the destination', async () => {
  const { publish, amqp10, owner } = setUp()
  amqp10.onAttach = () => {
    throw new Error('no such queue')
  }

  await publish(toQueue('1'))

  expect(owner.lost).toHaveBeenCalledWith('no such queue')
})

test('only the first lost connection is reported, and nothing is sent afterwards', async () => {
  const { publish, amqp10, basic, owner, transfers } = setUp()
  await publish(toQueue('1'))

  basic.owner.lost('first')
  amqp10.owner.lost('second')
  await publish(toQueue('2'))

  expect(owner.lost.mock.calls).toEqual([['first']])
  expect(transfers()).toEqual(['1'])
})

test.each(['amqp10', 'basic'])('a refusal on the %s connection is a refusal of the destination', async (name) => {
  const { destination, ...connections } = setUp()
  await destination.attach('a')
  expect(destination.wasRefused).toBe(false)

  connections[name].wasRefused = true

  expect(destination.wasRefused).toBe(true)
})

/** The exchange and the routing key follow the frame header, the method id and a reserved field. */
const PUBLISH_FRAME = `${'\0'.repeat(13)}\x01x\x03key`

test.each([
  ['a queue', toQueue('m'), ONE_QUEUE],
  ['an exchange', record('/exchanges/x/key', 'm'), '/exchanges/x/key'],
  ['AMQP 0-9-1', basicPublish(PUBLISH_FRAME), addressOf(Buffer.from(PUBLISH_FRAME))],
])('the address of a record for %s is found again', (_, bytes, address) => {
  expect(setUp().destination.addressOf(bytes)).toBe(address)
})
