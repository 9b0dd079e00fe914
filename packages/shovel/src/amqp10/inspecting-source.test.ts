import { setImmediate as turn } from 'node:timers/promises'
import { Code } from '@warren/amqp10'
import {
  Descriptor,
  NULL_VALUE,
  stringValue,
  symbolValue,
  type Value,
  writeDescriptor,
  writeValue,
} from '@warren/amqp10-codec'
import { ByteWriter, encodeBodyFrames, encodeContentHeader, longstr, PropertyEditor, readU32 } from '@warren/codec'
import { expect, test } from 'vitest'
import { InspectingSource } from './inspecting-source.ts'
import { Rotation } from './rotation.ts'

interface Message {
  /** The binary correlation id of an AMQP 1.0 message. */
  readonly id: number
  count: number
  /** The names of its application properties. */
  readonly names?: readonly string[]
  /** The body over AMQP 0-9-1, if it is not the same. */
  readonly basicBody?: string
  /** The size of the body over AMQP 1.0, if it is not the same. */
  readonly bodyBytes?: number
  /** Whether the body is a value section, which only AMQP 1.0 has. */
  readonly isValue?: boolean
}

const binary = (bytes: Buffer) => ({ type: 'binary', value: bytes }) as const

function asAmqp10({ id, count, names = [], bodyBytes = 0, isValue }: Message, isQuorum: boolean): Buffer {
  const writer = new ByteWriter()
  const section = (descriptor: number, value: Value): void => {
    writeDescriptor(writer, descriptor)
    writeValue(writer, value)
  }
  const annotation = [symbolValue('x-delivery-count'), { type: 'long', value: count }] as const
  if (isQuorum) section(Descriptor.MESSAGE_ANNOTATIONS, { type: 'map', value: [annotation] })
  section(Descriptor.PROPERTIES, { type: 'list', value: [...Array(5).fill(NULL_VALUE), binary(Buffer.of(id))] })
  const entries = names.map((name) => [stringValue(name), stringValue('v')] as const)
  section(Descriptor.APPLICATION_PROPERTIES, { type: 'map', value: entries })
  section(isValue ? Descriptor.AMQP_VALUE : Descriptor.DATA, binary(Buffer.alloc(bodyBytes || 4, 'ping')))
  return writer.toBuffer()
}

/** An empty address, and the frames. A message with `names` is of MQTT, whose correlation data stays a property. */
function asBasic({ id, count, names, basicBody = 'ping' }: Message): Buffer {
  const writer = new ByteWriter()
  writer.u16(0)
  const headers = [
    ...(names?.toSorted().map((name) => ({ name, value: longstr('v') })) ?? []),
    ...(names === undefined ? [{ name: 'x-correlation-id', value: binary(Buffer.of(id)) }] : []),
    { name: 'x-delivery-count', value: { type: 'long', value: count } as const },
  ]
  encodeContentHeader({ headers, correlationId: names && String(id) }, basicBody.length, 1, writer)
  encodeBodyFrames(Buffer.from(basicBody), 1, 4_096, writer)
  return writer.toBuffer()
}

/** Reads a queue that behaves as those of RabbitMQ 4, and returns what the source has reported and acknowledged. */
async function read(messages: readonly Message[], { isQuorum = true, isContested = false, deliveryLimit = 20 } = {}) {
  const returns = messages.filter(({ count }) => count > 0)
  const fresh = messages.filter(({ count }) => count === 0)
  const taken: Message[] = []
  const moved: { readonly acknowledged: number; readonly id: number; readonly heldBytes: number }[] = []
  let [owner10, owner091, reported, steals] = [undefined, undefined, undefined, isContested ? 1 : 0]
  const take = (): Message | undefined => {
    const message = returns.shift() ?? fresh.shift()
    if (message !== undefined) taken.push(message)
    return message
  }
  const settle = (tag: number, isAccepted: boolean): void => {
    const message = taken[tag - 1]
    if (isAccepted) return void moved.push({ ...reported, acknowledged: message.id })
    message.count += 1
    returns.push(message)
    if (!isQuorum) returns.sort((one, other) => one.id - other.id)
  }
  let turns = 0
  const amqp10 = {
    ...{ heldBytes: 0, wake() {}, flush() {}, echo: turn, attach: async () => ({ credit: 0 }) },
    listen: (owner) => (owner10 = owner),
    settle: (first, _last, outcome) => settle(first, outcome === Code.accepted),
    async until(isDone) {
      do await turn()
      while (!isDone() && ++turns < 1_000)
      if (++turns >= 1_000) throw new Error('idle')
    },
    grant(link, credit, isDraining) {
      for (link.credit = credit; link.credit > 0 && take(); link.credit -= 1) {
        const bytes = asAmqp10(taken.at(-1), isQuorum)
        owner10.delivered(taken.length, false, bytes, 0, bytes.length)
      }
      if (isDraining) link.credit = 0
    },
  }
  const basic = {
    ...{ heldBytes: 0, isRedelivered: false, flush() {}, call: () => turn() },
    listen: (owner) => (owner091 = owner),
    settle: (tag, _multiple, positive) => settle(tag, positive),
    get(_queue, count) {
      // Another consumer takes the first of two returned messages.
      if (count > 1 && steals-- > 0) take()
      for (let left = count; left > 0; left -= 1) {
        const message = take()
        if (message === undefined) owner091.foundEmpty()
        else {
          const bytes = asBasic(message)
          basic.isRedelivered = message.count > 0
          owner091.delivered(taken.length, bytes, 0, 2, 2, bytes.length)
        }
      }
    },
  }
  const options = {
    address: '',
    queue: 'q',
    deliveryLimit: isQuorum ? deliveryLimit : undefined,
    rotation: new Rotation(),
  }
  const source = new InspectingSource({ ...amqp10, session: amqp10 }, basic, options)
  const reason = await new Promise((lost) => {
    source.listen({
      lost,
      turnEnded() {},
      delivered(tag, buffer, _start, _end, header) {
        const editor = new PropertyEditor(buffer, header + 19, header + 7 + readU32(buffer, header + 3))
        const { headers = [] } = source.restore(editor.original)
        const id = headers.find(({ name }) => name === 'x-correlation-id')?.value.value[0]
        reported = { id, isAmqp10: source.original !== undefined, headers: headers.map(({ name }) => name) }
        reported.heldBytes = source.heldBytes
        source.settle(tag, false, true)
      },
    })
    void source.consume('', 100)
  })
  expect(reason).toBe('idle')
  return moved
}

const ids = (count: number) => Array.from({ length: count }, (_, id) => id)

test('returned messages with equal bodies each keep their own properties, and few attempts are used', async () => {
  const messages = ids(30).map((id) => ({ id, count: 1 }))
  const moved = (await read(messages)).toSorted((one, other) => one.acknowledged - other.acknowledged)
  expect(moved).toMatchObject(ids(30).map((id) => ({ id, acknowledged: id, isAmqp10: true })))
  expect(Math.max(...messages.map(({ count }) => count))).toBeLessThanOrEqual(3)
})

test('only messages that may be of AMQP 0-9-1 are fetched again, and all keep their order (INSPECT-1)', async () => {
  const messages = ids(7).map((id) => ({ id, count: 0, isValue: id % 2 === 1 }))
  expect((await read(messages, { isQuorum: false })).map(({ acknowledged }) => acknowledged)).toEqual(ids(7))
  expect(messages.map(({ count }) => count)).toEqual([1, 0, 1, 0, 1, 0, 1])
})

test('a fetched message that was not inspected is requeued, and keeps its AMQP 1.0 form (INSPECT-2)', async () => {
  const messages = ids(4).map((id) => ({ id, count: 0 }))
  const moved = await read(messages, { isQuorum: false, isContested: true })
  expect(moved.at(-1)).toMatchObject({ acknowledged: 3, isAmqp10: true })
})

test('a message that another consumer has taken does not replace the next one with the same body', async () => {
  const messages = ids(3).map((id) => ({ id, count: 0 }))
  expect(await read(messages, { isQuorum: false, isContested: true })).toMatchObject(
    [0, 2].map((id) => ({ id, acknowledged: id })),
  )
})

test('a message whose two forms have different bodies does not block a classic queue', async () => {
  const messages = ids(3).map((id) => ({ id, count: 0, basicBody: id === 1 ? 'encoded sections' : 'ping' }))
  expect((await read(messages, { isQuorum: false })).map(({ id }) => id).sort()).toEqual([0, 1, 2])
})

test('the user properties of an MQTT message keep their order, although RabbitMQ sorts headers', async () => {
  const names = ['unit', 'area', 'meter']
  expect(await read([{ id: 0, count: 0, names }])).toMatchObject([{ headers: names, isAmqp10: false }])
})

test('large messages that cannot be returned are moved in order before their batch is complete (INSPECT-3)', async () => {
  const messages = ids(31).map((id) => ({ id, count: 0, bodyBytes: id < 15 ? 0 : 8 * 1_048_576 }))
  const moved = await read(messages, { deliveryLimit: 0 })
  expect(moved.map(({ acknowledged }) => acknowledged)).toEqual(ids(31))
  expect(Math.max(...moved.map(({ heldBytes }) => heldBytes))).toBeLessThan(48 * 1_048_576)
})
