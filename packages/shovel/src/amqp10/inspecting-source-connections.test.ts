/** `InspectingSource` with two connections whose requests the broker processes later, and in no common order. */
import { Code } from '@warren/amqp10'
import { contentBitsOffset, contentHeaderOffset } from '@warren/codec'
import { promisesSettled } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import {
  annotations,
  application,
  data,
  encode,
  header,
  hex,
  NULL,
  properties,
  scanned,
  table,
  toContent,
  typed,
} from '../../../amqp10-codec/test-support/messages.ts'
import { deliveryOf, FakeAmqp10Connection, FakeBasicConnection } from '../../test-support/fake-connections.ts'
import { InspectingSource } from './inspecting-source.ts'
import { Rotation } from './rotation.ts'

/** `count` is the number of times that the message was returned. */
const plain = (body: string, count = 0) => ({ body, count, parts: [] })
/** Only AMQP 1.0 has a subject. */
const native = (body: string, count = 0) => ({ body, count, parts: [properties({ subject: 's' })] })
/** Its body over AMQP 0-9-1 differs, so it never matches its inspection. */
const unmatched = (body: string) => ({ ...plain(body.toUpperCase()), basicBody: body })

function bytesOf({ body, count, parts, bytes }): Buffer {
  if (bytes !== undefined) return bytes
  const counted = count === 0 ? [] : [annotations({ 'x-delivery-count': typed('long', count) })]
  return encode(header(NULL, NULL, NULL, typed('boolean', count === 0)), ...counted, ...parts, data(body))
}

/** A RabbitMQ queue. It is a quorum queue if it has a delivery limit. */
class SourceQueue {
  readonly amqp10 = new FakeAmqp10Connection()
  readonly basic = new FakeBasicConnection()
  readonly acknowledged: string[] = []
  readonly ready
  /** Runs before each basic.get. */
  onGet = () => {}
  readonly #published
  readonly #isQuorum: boolean
  readonly #byId = []
  readonly #byTag = []

  constructor(messages, isQuorum: boolean) {
    this.ready = [...messages]
    this.#published = messages
    this.#isQuorum = isQuorum
  }

  /** Processes all requests. Those of the `faster` connection overtake the others. */
  async run(faster = 'basic'): Promise<void> {
    for (;;) {
      await promisesSettled()
      const connection = [this[faster], this.amqp10, this.basic].find(({ sent }) => sent.length > 0)
      if (connection === undefined) return
      for (const request of connection.sent.splice(0)) this.#process(request)
    }
  }

  #process({ kind, isDraining, first, last, outcome, tag, positive, respond }): void {
    if (kind === 'call') respond()
    else if (kind === 'flow') this.#deliver(isDraining)
    else if (kind === 'get') this.#get()
    else if (kind === 'settle') this.#settle(this.#byTag[tag - 1], positive)
    else for (const message of this.#byId.slice(first, last + 1)) this.#settle(message, outcome === Code.accepted)
  }

  #deliver(isDraining: boolean): void {
    const { link } = this.amqp10
    while (link.credit > 0 && this.ready.length > 0) {
      this.#byId.push(this.ready.shift())
      this.amqp10.deliver(this.#byId.length - 1, bytesOf(this.#byId.at(-1)))
    }
    if (isDraining) link.deliveryCount = link.limit
    this.amqp10.endTurn()
  }

  #get(): void {
    this.onGet()
    const { owner } = this.basic
    const message = this.ready.shift()
    if (message === undefined) owner.foundEmpty()
    else {
      const content = toContent(bytesOf({ ...message, body: message.basicBody ?? message.body }), {
        exchange: '',
        routingKey: '',
      })
      this.#byTag.push(message)
      this.basic.isRedelivered = message.count > 0
      owner.delivered(
        this.#byTag.length,
        content,
        0,
        contentBitsOffset(content, 0),
        contentHeaderOffset(content, 0),
        content.length,
      )
    }
    owner.turnEnded()
  }

  #settle(message, isAccepted: boolean): void {
    if (isAccepted) {
      this.acknowledged.push(message.body)
      return
    }
    message.count += 1
    this.ready.push(message)
    const rank = (each) => (this.#isQuorum ? Number(each.count === 0) : this.#published.indexOf(each))
    this.ready.sort((one, other) => rank(one) - rank(other))
  }
}

async function consuming(messages = [], { prefetch = 0, deliveryLimit = undefined } = {}) {
  const queue = new SourceQueue(messages, deliveryLimit !== undefined)
  const { amqp10, basic } = queue
  const rotation = new Rotation()
  const source = new InspectingSource(amqp10, basic, { address: '/queues/q', queue: 'q', deliveryLimit, rotation })
  const unflushed = []
  /** The carrier forwards deliveries at the end of a turn. */
  const moved = []
  const lost = vi.fn()
  source.listen({
    lost,
    turnEnded: () => moved.push(...unflushed.splice(0)),
    delivered(...range) {
      const { body, properties: delivered } = deliveryOf(...range)
      const headers = source.restore(delivered).headers?.map(({ name }) => name)
      unflushed.push({ body, headers, isRedelivered: source.isRedelivered, isAmqp10: source.original !== undefined })
    },
  })
  await source.consume('tag', prefetch)
  const settle = (tag: number, positive = true) => {
    source.settle(tag, true, positive)
    source.flush()
    return queue.run()
  }
  return {
    queue,
    amqp10,
    basic,
    rotation,
    source,
    moved,
    lost,
    settle,
    bodies: () => moved.map(({ body }) => body).join(''),
  }
}

test.each(['amqp10', 'basic'])(
  'messages keep their order and protocol if the %s connection is faster (INSPECT-1)',
  async (faster) => {
    const { queue, moved, bodies, settle } = await consuming([
      native('a'),
      plain('b'),
      native('c'),
      plain('d'),
      native('e'),
    ])

    await queue.run(faster)
    expect(bodies()).toBe('abcde')
    expect(moved.map(({ isAmqp10 }) => isAmqp10)).toEqual([true, false, true, false, true])

    await settle(5)
    expect(queue.acknowledged.toSorted().join('')).toBe('abcde')
  },
)

test('the inspection does not make a message redelivered', async () => {
  const { queue, moved } = await consuming([native('a', 1), plain('b'), plain('c', 1), native('d')])

  await queue.run()

  expect(moved.map(({ isRedelivered }) => isRedelivered)).toEqual([true, false, true, false])
})

test('a message of a classic queue is returned only once, whatever its delivery count is', async () => {
  const message = plain('a', 5)
  const { queue } = await consuming([message])

  await queue.run()

  expect(message.count).toBe(6)
})

test.each([
  ['AMQP 1.0', native],
  ['AMQP 0-9-1', plain],
])('a requeued %s message is delivered again', async (_, messageOf) => {
  const { queue, settle, bodies } = await consuming([messageOf('a')], { prefetch: 1 })
  await queue.run()

  await settle(1, false)

  expect(bodies()).toBe('aa')
  expect(queue.acknowledged).toEqual([])
})

test('the prefetch count of the latest consumer limits the unsettled deliveries', async () => {
  const { queue, source, amqp10, settle, bodies } = await consuming(
    [...'abcd'].map((body) => native(body)),
    { prefetch: 1 },
  )
  await queue.run()
  expect(bodies()).toBe('a')
  expect(source.isHolding).toBe(false)

  await settle(1)
  expect(bodies()).toBe('ab')

  await source.consume('next', 100)
  await source.cancel('tag')
  await queue.run()
  expect(bodies()).toBe('abcd')
  expect(amqp10.links.size).toBe(1)
})

test.each([
  ['a message', 0],
  ['an acknowledgement', 1],
])('a cancel while the source waits for %s ends when all deliveries are settled', async (_, prefetch) => {
  const { queue, source, amqp10, settle, bodies } = await consuming([native('a')], { prefetch })
  const cancelled = vi.fn()
  await queue.run()

  void source.cancel('tag').then(cancelled)
  await queue.run()
  expect(amqp10.link.credit).toBe(0)
  expect(cancelled).not.toHaveBeenCalled()

  await settle(1)
  expect(cancelled).toHaveBeenCalled()
  expect(amqp10.links.size).toBe(0)

  queue.ready.push(native('b'))
  await source.consume('next', 1)
  await queue.run()
  expect(bodies()).toBe('ab')
})

test('a message that another consumer takes is skipped, and the rest of its batch is moved', async () => {
  const messages = [native('a'), plain('b'), native('c')]
  const { queue, bodies } = await consuming(messages)
  queue.onGet = () => queue.ready.shift()

  await queue.run()

  expect(bodies()).toBe('ac')
})

test.each(['amqp10', 'basic'])(
  'a message that was not inspected keeps its place if the %s connection is faster (INSPECT-2)',
  async (faster) => {
    const { queue, moved } = await consuming([plain('a'), native('b', 1), native('c')])
    queue.onGet = () => queue.ready.shift()

    await queue.run(faster)

    expect(moved).toMatchObject([{ body: 'b', isAmqp10: true }, { body: 'c' }])
  },
)

test('each message that never matches its inspection gets the same number of attempts (INSPECT-2)', async () => {
  const messages = [unmatched('a'), unmatched('b')]
  const { queue, settle, bodies } = await consuming(messages, { prefetch: 1 })

  await queue.run()
  await settle(1)

  expect(bodies()).toBe('ab')
  expect(messages[1].count).toBe(messages[0].count)
})

test.each([
  [1, 0],
  [2, 1],
])('with a delivery limit of %i, a new message is returned %i times (INSPECT-3)', async (deliveryLimit, count) => {
  const message = plain('a')
  const { queue, bodies } = await consuming([message], { deliveryLimit })

  await queue.run()

  expect(bodies()).toBe('a')
  expect(message.count).toBe(count)
})

test.each([
  [0, 1],
  [3, 4],
  [4, 4],
])(
  'a message that was fetched without an inspection after %i returns ends with %i of 5 (INSPECT-3)',
  async (count, expected) => {
    const message = native('b', count)
    const { queue, bodies } = await consuming([plain('a')], { deliveryLimit: 5 })
    queue.onGet = () => queue.ready.splice(0, 1, message)

    await queue.run()

    expect(bodies()).toBe('b')
    expect(message.count).toBe(expected)
  },
)

test('returned messages of a quorum queue are inspected singly, even after a larger batch (INSPECT-4)', async () => {
  const fresh = plain('c')
  const { queue, settle, bodies } = await consuming([native('a')], { deliveryLimit: 20, prefetch: 2 })
  await queue.run()
  queue.ready.push(plain('b', 1), fresh)

  await settle(1)

  expect(bodies()).toBe('abc')
  expect(fresh.count).toBe(1)
})

test('a rotation ends when another consumer has emptied the queue (INSPECT-4)', async () => {
  const { queue, source, rotation } = await consuming([plain('a', 1)], { deliveryLimit: 20 })
  let wasHolding = false
  queue.onGet = () => {
    wasHolding = source.isHolding
    queue.ready.shift()
  }

  await queue.run()

  expect(wasHolding).toBe(true)
  expect(rotation.isActive).toBe(false)
})

test.each([
  ['an internal error at the first message', true, 0, { wasInterrupted: true, wasRefused: true }],
  ['an internal error between batches', false, 1, { wasInterrupted: true, wasRefused: true }],
  ['a network failure', false, 0, { wasInterrupted: true }],
  ['another refusal', false, 0, { wasRefused: true }],
])('%s counts as a message that RabbitMQ cannot convert: %s (INSPECT-4)', async (_, isActive, prefetch, failure) => {
  const { queue, amqp10, rotation, lost } = await consuming([native('a')], { prefetch })
  await queue.run()

  Object.assign(amqp10, failure).owner.lost('reason')

  expect(rotation.isActive).toBe(isActive)
  expect(lost).toHaveBeenCalledWith('reason')
})

test('an inspected message is held, and counts as memory, until it is reported', async () => {
  const { queue, amqp10, basic, source } = await consuming()
  const bytes = bytesOf(native('a'))
  amqp10.heldBytes = 1_000
  basic.heldBytes = 10_000
  await queue.run()

  amqp10.deliver(0, bytes)
  expect(source.isHolding).toBe(true)
  expect(source.heldBytes).toBe(11_000 + bytes.length)

  amqp10.endTurn()
  await queue.run()
  expect(source.isHolding).toBe(false)
  expect(source.heldBytes).toBe(11_000)
})

test('messages of more than half a megabyte are read singly, and later small ones in batches again', async () => {
  const large = [...'abc'].map((letter) => plain(letter.repeat(530_000)))
  const small = [...'defg'].map((body) => plain(body))
  const { queue } = await consuming([...large, ...small])
  const batchSizes: number[] = []
  queue.onGet = () => batchSizes.push(queue.ready.filter(({ count }) => count > 0).length)

  await queue.run()

  expect(batchSizes.slice(0, 3)).toEqual([1, 1, 1])
  expect(Math.max(...batchSizes)).toBeGreaterThan(1)
})

test.each([
  ['read again', 0, 1],
  ['moved at once near its delivery limit', 4, 4],
])('a message behind 32 MiB of its batch is %s (INSPECT-3)', async (_, count, expected) => {
  // A data section of 32 MiB.
  const bytes = Buffer.concat([hex('00 53 75 b0 02 00 00 00')], 8 + 32 * 1024 ** 2)
  const last = native('e', count)
  const { queue, bodies } = await consuming([...[...'abcd'].map((body) => native(body)), { bytes, count: 0 }, last], {
    deliveryLimit: 5,
  })
  queue.onGet = () => queue.ready.splice(0, 1, native('-', 5)) // Another consumer takes the large message.

  await queue.run()

  expect(bodies().replace('-', '')).toBe('abcde')
  expect(last.count).toBe(expected)
})

test('bytes that are not an AMQP 1.0 message are moved without being returned', async () => {
  const message = { bytes: encode(data(), Buffer.from('rest')), count: 0 }
  const { queue, bodies } = await consuming([message])

  await queue.run()

  expect(bodies()).toBe(message.bytes.toString('latin1'))
  expect(message.count).toBe(0)
})

test('the messages of a rotation count as memory of the source', async () => {
  const { source, rotation } = await consuming()

  rotation.returned(scanned(data()))

  expect(source.heldBytes).toBe(rotation.heldBytes)
})

test('an internal error later in a batch does not count as a message that cannot be converted (INSPECT-4)', async () => {
  const { queue, amqp10, rotation } = await consuming([plain('a')])
  let isActive: boolean | undefined
  queue.onGet = () => {
    Object.assign(amqp10, { wasInterrupted: true, wasRefused: true }).owner.lost('reason')
    isActive = rotation.isActive
  }

  await queue.run()

  expect(isActive).toBe(false)
})

test('a batch of one AMQP 1.0 message needs no further round trip', async () => {
  const { amqp10, basic, bodies } = await consuming([], { prefetch: 1 })
  await promisesSettled()

  amqp10.deliver(0, bytesOf(native('a')))
  amqp10.endTurn()
  await promisesSettled()

  expect(bodies()).toBe('a')
  expect(amqp10.sent).toMatchObject([{ kind: 'flow', credit: 1 }])
  expect(basic.sent).toEqual([])
})

test('a competing consumer does not make the source give up the inspection while it moves messages (INSPECT-2)', async () => {
  const messages = [...'0123456789'].flatMap((body) => [plain('taken'), native(body)])
  const { queue, moved, settle } = await consuming(messages, { prefetch: 1 })
  queue.onGet = () => queue.ready.shift()

  for (let tag = 0; tag < 10; tag += 1) await settle(tag)

  expect(moved.map(({ isAmqp10 }) => isAmqp10)).toEqual(Array(10).fill(true))
})

const withHeaders = (message, fields) => ({ ...message, parts: [...message.parts, application(fields)] })

test('the headers of a fetched message get their published order again', async () => {
  const { queue, source } = await consuming([withHeaders(plain('a'), { z: '', y: '' })])

  await queue.run()

  expect(source.restore({ headers: table({ y: '', z: '' }) })).toEqual({ headers: table({ z: '', y: '' }) })
})

test('an AMQP 1.0 message does not get the header order of the message before it', async () => {
  const { queue, moved } = await consuming([
    withHeaders(plain('a'), { z: '', y: '' }),
    withHeaders(native('b'), { y: '', z: '' }),
  ])

  await queue.run()

  expect(moved.map(({ headers }) => headers)).toEqual([
    ['z', 'y'],
    ['y', 'z'],
  ])
})

test.each([{}, { headers: table({ a: 'a' }) }])(
  'properties without a delivery count are not copied: %#',
  async (unchanged) => {
    expect((await consuming()).source.restore(unchanged)).toBe(unchanged)
  },
)

test('the delivery count is removed from the headers', async () => {
  const { source } = await consuming()

  expect(source.restore({ headers: table({ 'x-delivery-count': typed('long', 1) }) })).toEqual({ headers: [] })
})

test.each(['amqp10', 'basic'])('the %s connection pauses and resumes with the source', async (name) => {
  const { source, queue } = await consuming()

  source.pause()
  expect(queue[name].isPaused).toBe(true)

  source.resume()
  expect(queue[name].isPaused).toBe(false)
})

test.each(['amqp10', 'basic'])('an interruption of the %s connection interrupts the source', async (name) => {
  const { source, queue } = await consuming()
  expect(source.wasInterrupted).toBe(false)

  queue[name].wasInterrupted = true

  expect(source.wasInterrupted).toBe(true)
})
