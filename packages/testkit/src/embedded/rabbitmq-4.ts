// A proxy for AMQP and HTTP that refuses the requests that RabbitMQ 4.3 refuses but RabbitMQ 3 and Warren accept. It
// follows RabbitMQ's source and release notes, and serves tests that have no RabbitMQ.
import { createServer as createHttpServer, type IncomingMessage } from 'node:http'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { ByteWriter, decodeMethod, encodeMethodFrame, type Method } from '@warren/codec'
import type { Broker } from '@warren/server'

type Facts = { readonly [name: string]: unknown }

export interface Rabbitmq4 {
  readonly url: string
  /** The address of its HTTP API, with credentials. */
  readonly api: string
  /** The requests that it has refused. */
  readonly refusals: readonly string[]
  close(): Promise<void>
}

const VERSION = '4.3.1'
/** The frame size before the login, and the smallest that a client may negotiate. */
const FRAME_BYTES_MIN = 8192
const MESSAGE_BYTES_MAX = 16 * 1024 ** 2
const HEADER_BYTES = 8
const FRAME_OVERHEAD = 8
const TRANSIENT = 'Feature `transient_nonexcl_queues` is deprecated.'

export async function startRabbitmq4(behind: Broker): Promise<Rabbitmq4> {
  const refusals: string[] = []
  const sockets = new Set<Socket>()
  const amqp = createServer((client) => {
    const broker = connect(behind.port, '127.0.0.1')
    for (const socket of [client, broker]) {
      sockets.add(socket)
      socket.on('error', () => undefined)
      socket.on('close', () => {
        sockets.delete(socket)
        client.destroy()
        broker.destroy()
      })
    }
    broker.pipe(client)
    guard(client, broker, refusals)
  })
  const amqpPort = await listen(amqp)
  const http = createHttpServer((request, response) => {
    answer(request, behind, amqpPort, refusals).then(
      ({ status, text }) => response.writeHead(status, { 'content-type': 'application/json' }).end(text),
      (error: unknown) => response.writeHead(500).end(String(error)),
    )
  })
  const httpPort = await listen(http)
  return {
    url: `amqp://guest:guest@127.0.0.1:${amqpPort}`,
    api: `http://guest:guest@127.0.0.1:${httpPort}`,
    refusals,
    async close() {
      for (const socket of sockets) socket.destroy()
      http.closeAllConnections()
      await Promise.all([amqp, http].map((server) => new Promise((done) => server.close(done))))
    },
  }
}

async function listen(server: Server): Promise<number> {
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  return (server.address() as AddressInfo).port
}

/** Forwards whole frames until one is refused. */
function guard(client: Socket, broker: Socket, refusals: string[]): void {
  let buffered = Buffer.alloc(0)
  let isGreeted = false
  let isTuned = false
  const refuse = (channel: number, code: number, text: string): void => {
    refusals.push(text)
    const writer = new ByteWriter()
    const close = { replyCode: code, replyText: text, classId: 0, methodId: 0 }
    encodeMethodFrame(
      { kind: channel === 0 ? 'connection.close' : 'channel.close', ...close } as Method,
      channel,
      writer,
    )
    client.write(writer.toBuffer())
    broker.destroy()
  }
  client.on('data', (data: Buffer) => {
    buffered = Buffer.concat([buffered, data])
    if (!isGreeted && buffered.length >= HEADER_BYTES) {
      broker.write(buffered.subarray(0, HEADER_BYTES))
      buffered = buffered.subarray(HEADER_BYTES)
      isGreeted = true
    }
    while (
      isGreeted &&
      buffered.length >= FRAME_OVERHEAD &&
      buffered.length >= FRAME_OVERHEAD + buffered.readUInt32BE(3)
    ) {
      const bytes = FRAME_OVERHEAD + buffered.readUInt32BE(3)
      const frame = buffered.subarray(0, bytes)
      buffered = buffered.subarray(bytes)
      const problem = !isTuned && bytes > FRAME_BYTES_MIN ? ([501, 'FRAME_ERROR - too large'] as const) : faultOf(frame)
      if (problem !== undefined) return refuse(0, ...problem)
      isTuned ||= methodOf(frame)?.kind === 'connection.tune-ok'
      broker.write(frame)
    }
  })
}

function methodOf(frame: Buffer): Method | undefined {
  if (frame[0] !== 1) return undefined
  const decoded = decodeMethod(frame, 7, frame.length - 1)
  return decoded.ok ? decoded.value : undefined
}

function faultOf(frame: Buffer): readonly [code: number, text: string] | undefined {
  // A header frame says how long the body is.
  if (frame[0] === 2 && Number(frame.readBigUInt64BE(11)) > MESSAGE_BYTES_MAX)
    return [406, 'PRECONDITION_FAILED - message size is larger than configured max size 16777216']
  const method = methodOf(frame)
  if (method?.kind === 'connection.tune-ok' && method.frameMax !== 0 && method.frameMax < FRAME_BYTES_MIN)
    return [
      530,
      `NOT_ALLOWED - negotiated frame_max = ${method.frameMax} is lower than the minimum allowed value (8192)`,
    ]
  if (method?.kind === 'basic.qos' && method.global)
    return [541, 'INTERNAL_ERROR - Feature `global_qos` is deprecated.']
  if (method?.kind !== 'queue.declare' || method.passive) return undefined
  if (!method.durable && !method.exclusive) return [541, `INTERNAL_ERROR - ${TRANSIENT}`]
  const refused = method.arguments.find(({ name }) => name === 'x-queue-mode')
  return refused && [406, "PRECONDITION_FAILED - invalid arg 'x-queue-mode'"]
}

async function answer(
  request: IncomingMessage,
  behind: Broker,
  amqpPort: number,
  refusals: string[],
): Promise<{ readonly status: number; readonly text: string }> {
  const parts: Buffer[] = []
  for await (const part of request) parts.push(part as Buffer)
  const body = Buffer.concat(parts).toString()
  const path = request.url ?? ''
  const isImport = request.method === 'POST' && path === '/api/definitions'
  const fault = isImport ? importFault(JSON.parse(body) as Facts) : undefined
  if (fault !== undefined) {
    refusals.push(fault)
    return { status: 400, text: JSON.stringify({ error: 'bad_request', reason: fault }) }
  }
  const { method = 'GET', headers } = request
  const passed = { authorization: headers.authorization ?? '' }
  const response = await fetch(`${behind.httpUrl}${path}`, {
    method,
    headers: passed,
    ...(body === '' ? {} : { body }),
  })
  const text = await response.text()
  const changed = response.ok && method === 'GET' ? asRelease4(path, JSON.parse(text), amqpPort) : undefined
  return { status: response.status, text: changed === undefined ? text : JSON.stringify(changed) }
}

function importFault({ queues = [] }: Facts): string | undefined {
  for (const { durable, exclusive, arguments: given } of queues as readonly Facts[]) {
    if (durable === false && exclusive !== true) return TRANSIENT
    if ((given as Facts | undefined)?.['x-queue-mode'] !== undefined) return "invalid arg 'x-queue-mode'"
  }
  return undefined
}

function asRelease4(path: string, value: unknown, amqpPort: number): unknown {
  if (path === '/api/overview')
    return { ...(value as Facts), rabbitmq_version: VERSION, listeners: [{ protocol: 'amqp', port: amqpPort }] }
  if (path !== '/api/definitions') return undefined
  const { queues, exchanges, ...rest } = value as Facts
  return {
    ...rest,
    rabbit_version: VERSION,
    rabbitmq_version: VERSION,
    rabbitmq_definition_format: 'cluster',
    queues: (queues as readonly Facts[]).map((queue) => {
      return { type: (queue['arguments'] as Facts)['x-queue-type'] ?? 'classic', ...queue }
    }),
    exchanges: (exchanges as readonly Facts[]).map(({ internal: _internal, ...exchange }) => exchange),
  }
}
