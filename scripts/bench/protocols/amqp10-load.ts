// An AMQP 1.0 publisher and consumer on raw sockets, because client libraries cost more per message than the broker does.
import { connect, type Socket } from 'node:net'
import { NULL_VALUE, Reader, stringValue, symbolValue, type Value, writeValue } from '@warren/amqp10-codec'
import { ByteWriter } from '@warren/codec'
import type { Ports } from './brokers.ts'
import type { Load, Row } from './row.ts'

/** The limit on unsettled messages, on undelivered messages, and the consumer's credit. */
const IN_FLIGHT = 1000
const WINDOW = 0x7fffffff
const [OPEN, BEGIN, ATTACH, FLOW, TRANSFER, DISPOSITION] = [0x10, 0x11, 0x12, 0x13, 0x14, 0x15] as const
const [ACCEPTED, SOURCE, TARGET, SASL_INIT, SASL_OUTCOME, HEADER, DATA] = [
  0x24, 0x28, 0x29, 0x41, 0x44, 0x70, 0x75,
] as const
/** Stands for the delivery id in a frame that is encoded once. */
const ID_MARK = 0xfeedface

export const AMQP10_ROWS: Readonly<Record<string, Row>> = {
  amqp10: {
    title: `100 B, durable, unsettled, a disposition for each delivery, ${IN_FLIGHT} in flight`,
    peers: ['rabbitmq'],
    start,
  },
}

type Field = Value | number | boolean | string | null
/** `fields` are the numbers of the performative, with -1 for any other value. */
type Receive = (code: number, fields: readonly number[]) => void

async function start({ amqp: port }: Ports, name: string): Promise<Load> {
  const counts = {
    sent: 0,
    settled: 0,
    delivered: 0,
    acknowledged: 0,
    creditLimit: 0,
    windowLimit: 0,
    firstId: -1,
    transfers: 0,
  }
  let failure: string | undefined
  const fail = (text: string): void => {
    failure ??= text
  }
  const message = [described(HEADER, [true]), describedValue(DATA, { type: 'binary', value: Buffer.alloc(100, 'x') })]
  const transfers = repeater(
    frame(TRANSFER, [0, ID_MARK, { type: 'binary', value: Buffer.from('t') }, 0, false], message),
  )
  const dispositions = repeater(frame(DISPOSITION, [true, ID_MARK, null, true, described(ACCEPTED, [])]))
  const publish = (): void => {
    const limit = Math.min(
      Math.min(counts.settled, counts.delivered) + IN_FLIGHT,
      counts.creditLimit,
      counts.windowLimit,
    )
    if (limit > counts.sent) publisher.write(transfers(counts.sent, limit))
    counts.sent = Math.max(counts.sent, limit)
  }
  const acknowledge = (): void => {
    const { firstId, acknowledged, delivered } = counts
    const flow = frame(FLOW, [(counts.transfers + delivered) >>> 0, WINDOW, 0, WINDOW, 0, delivered, IN_FLIGHT])
    consumer.write(Buffer.concat([dispositions(firstId + acknowledged, firstId + delivered), flow]))
    counts.acknowledged = delivered
    publish()
  }
  const onPublisherFrame: Receive = (code, [first = 0, second = 0, third = 0, , , count = -1, credit = 0]) => {
    if (code === DISPOSITION) counts.settled += third < 0 ? 1 : third - second + 1
    if (code === FLOW) counts.windowLimit = first + second
    if (code === FLOW && count >= 0) counts.creditLimit = count + credit
  }
  const onConsumerFrame: Receive = (code, [, second = 0]) => {
    if (code === BEGIN) counts.transfers = second
    if (code === TRANSFER && counts.delivered === 0) counts.firstId = second
    if (code === TRANSFER) counts.delivered += 1
  }
  const publisher = await attach(port, name, false, fail, onPublisherFrame, publish)
  const consumer = await attach(port, name, true, fail, onConsumerFrame, acknowledge)
  return {
    deliveries() {
      if (failure !== undefined) throw new Error(failure)
      return counts.delivered
    },
    async stop() {
      for (const socket of [publisher, consumer]) socket.destroy()
    },
  }
}

/** Logs in, and attaches to a durable queue that the old address format declares. `received` follows each later chunk. */
function attach(
  port: number,
  queue: string,
  isReceiver: boolean,
  fail: (text: string) => void,
  receive: Receive,
  received: () => void,
): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true })
  const [source, target] = [SOURCE, TARGET].map((code) =>
    described(code, (code === SOURCE) === isReceiver ? [`/queue/${queue}`, 1] : []),
  )
  const link = frame(ATTACH, [
    'link',
    0,
    isReceiver,
    { type: 'ubyte', value: 0 },
    null,
    source ?? null,
    target ?? null,
    null,
    null,
    0,
  ])
  const login = frame(SASL_INIT, [symbolValue('PLAIN'), { type: 'binary', value: Buffer.from('\0guest\0guest') }])
  socket.write(Buffer.concat([Buffer.from('AMQP\x03\x01\0\0', 'latin1'), login]))
  socket.on('error', (error) => fail(error.message)).on('end', () => fail('the broker closed the connection'))
  return new Promise((resolve, reject) => {
    let isAttached = false
    socket.on('close', () => reject(new Error('the link was not attached')))
    onFrames(socket, fail, (code, fields) => {
      if (code === SASL_OUTCOME)
        socket.write(Buffer.concat([Buffer.from('AMQP\0\x01\0\0', 'latin1'), frame(OPEN, ['bench'])]))
      else if (code === OPEN) socket.write(Buffer.concat([frame(BEGIN, [null, 0, WINDOW, WINDOW]), link]))
      else if (code === ATTACH) {
        resolve(socket)
        setImmediate(() => {
          isAttached = true
          received()
        })
      } else receive(code, fields)
    })
    socket.on('data', () => isAttached && received())
  })
}

function onFrames(socket: Socket, fail: (text: string) => void, receive: Receive): void {
  const reader = new Reader()
  let rest: Buffer = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    const input = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
    let at = 0
    while (at + 8 <= input.length) {
      const size = input[at] === 0x41 ? 8 : input.readUInt32BE(at) // A protocol header starts with A.
      if (at + size > input.length) break
      if (size > 8) {
        const code = reader.reset(input, at + 8, at + size).descriptor()
        const fields: number[] = []
        for (let left = reader.list(); left > 0; left -= 1)
          fields.push(numberOf(reader, code === DISPOSITION && fields.length === 4, fail))
        if (code > DISPOSITION && code < SOURCE)
          fail(`the broker ended the load: ${input.toString('latin1', at, at + size)}`)
        receive(code, fields)
      }
      at += size
    }
    rest = input.subarray(at)
  })
}

function numberOf(reader: Reader, isOutcome: boolean, fail: (text: string) => void): number {
  const code = reader.buffer[reader.position]
  if (code === 0x43 || code === 0x52 || code === 0x70) return reader.number(0)
  const at = reader.skip()
  if (isOutcome && reader.buffer[at + 2] !== ACCEPTED) fail('a message was not accepted')
  return -1
}

/** Returns a function that repeats the frame for a range of delivery ids. */
function repeater(template: Buffer): (first: number, end: number) => Buffer {
  const offset = template.indexOf(Buffer.from(ID_MARK.toString(16), 'hex'))
  return (first, end) => {
    const frames = Buffer.allocUnsafe((end - first) * template.length).fill(template)
    for (let id = first; id < end; id += 1) frames.writeUInt32BE(id >>> 0, (id - first) * template.length + offset)
    return frames
  }
}

function frame(code: number, fields: readonly Field[], payload: readonly Value[] = []): Buffer {
  const writer = new ByteWriter()
  writer.u32(0)
  writer.u32(code === SASL_INIT ? 0x02010000 : 0x02000000)
  for (const value of [described(code, fields), ...payload]) writeValue(writer, value)
  writer.patchU32(0, writer.length)
  return writer.toBuffer()
}

function described(code: number, fields: readonly Field[]): Value {
  return describedValue(code, { type: 'list', value: fields.map(toValue) })
}

function describedValue(code: number, value: Value): Value {
  return { type: 'described', descriptor: { type: 'ulong', value: code }, value }
}

function toValue(field: Field): Value {
  if (typeof field === 'number') return { type: 'uint', value: field }
  if (typeof field === 'boolean') return { type: 'boolean', value: field }
  return typeof field === 'string' ? stringValue(field) : (field ?? NULL_VALUE)
}
