// NATS JetStream with file storage, through its text protocol. Like RabbitMQ, it confirms without a sync.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { freePort, until } from '@warren/testkit/nodes'
import { LoadSocket, MESSAGES_PER_WRITE, type PublishLoad, STREAM, type StreamSystem } from './load.ts'

/** Debian installs the server in /usr/sbin. */
const env = { ...process.env, PATH: [process.env['PATH'], '/usr/sbin'].join(delimiter) }
const INBOX = 'inbox'
/** Two pull requests of this size are outstanding. */
const PULLED_MESSAGES = 5_000
const [NEWLINE, SPACE, ZERO, UPPER_M] = [0x0a, 0x20, 0x30, 0x4d]

/** Undefined if nats-server is not installed. */
export async function startJetStream(): Promise<StreamSystem | undefined> {
  const release = /v([\d.]+)/.exec(spawnSync('nats-server', ['--version'], { env, encoding: 'utf8' }).stdout ?? '')?.[1]
  if (release === undefined) return undefined
  const [port, folder] = [await freePort(), mkdtempSync(join(tmpdir(), 'warren-jetstream-'))]
  const args = ['--jetstream', '--store_dir', folder, '--addr', '127.0.0.1', '--port', String(port)]
  const server = spawn('nats-server', args, { env, stdio: 'ignore' })
  process.once('exit', () => server.kill('SIGKILL'))
  await until('JetStream serves', async () => (await request(port, 'INFO')).includes('"streams"'))
  return {
    name: `JetStream ${release}`,
    processId: server.pid,
    async reset() {
      await request(port, `STREAM.DELETE.${STREAM}`)
      await create(port, `STREAM.CREATE.${STREAM}`, { name: STREAM, subjects: [STREAM], storage: 'file' })
    },
    publish: (load) => publish(port, load),
    replay: (messages) => replay(port, messages),
    async stop() {
      server.kill('SIGKILL')
      await once(server, 'exit')
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

function open(port: number): LoadSocket {
  const connection = new LoadSocket(port)
  connection.socket.write(`CONNECT {"verbose":false}\r\nSUB ${INBOX} 1\r\n`)
  return connection
}

function pub(subject: string, body: string): string {
  return `PUB ${subject} ${INBOX} ${body.length}\r\n${body}\r\n`
}

async function request(port: number, call: string, body = ''): Promise<string> {
  const connection = open(port)
  let text = ''
  await connection.until<void>((done) => {
    connection.onBytes = (bytes) => {
      text += bytes.toString()
      if (/MSG .*\r\n.*\r\n/.test(text)) done()
    }
    connection.socket.write(pub(`$JS.API.${call}`, body))
  })
  connection.socket.destroy()
  return text
}

async function create(port: number, call: string, settings: object): Promise<void> {
  const response = await request(port, call, JSON.stringify(settings))
  if (response.includes('"error"')) throw new Error(`JetStream refused ${call}: ${response}`)
}

function publish(port: number, load: PublishLoad): Promise<number> {
  const connection = open(port)
  const batch = Buffer.from(pub(STREAM, 'x'.repeat(load.messageBytes)).repeat(MESSAGES_PER_WRITE))
  return connection.publish(batch, load, (confirmed) => countMessages(connection, confirmed))
}

async function replay(port: number, messages: number): Promise<number> {
  const config = { durable_name: 'replay', ack_policy: 'none', deliver_policy: 'all' }
  await create(port, `CONSUMER.DURABLE.CREATE.${STREAM}.replay`, { stream_name: STREAM, config })
  const connection = open(port)
  const pull = pub(`$JS.API.CONSUMER.MSG.NEXT.${STREAM}.replay`, String(PULLED_MESSAGES))
  let [received, pulled] = [0, 0]
  await connection.until<void>((done) => {
    const proceed = (count: number): void => {
      received += count
      for (; pulled <= received + PULLED_MESSAGES; pulled += PULLED_MESSAGES) connection.socket.write(pull)
      if (received >= messages) done()
    }
    countMessages(connection, proceed)
    proceed(0)
  })
  connection.socket.destroy()
  await request(port, `CONSUMER.DELETE.${STREAM}.replay`)
  return received
}

/** Reports the number of MSG lines in each read, and skips their bodies. */
function countMessages(connection: LoadSocket, counted: (count: number) => void): void {
  let partialLine = Buffer.alloc(0)
  let skipped = 0
  connection.onBytes = (read) => {
    const bytes = partialLine.length === 0 ? read : Buffer.concat([partialLine, read])
    let [at, count] = [skipped, 0]
    for (let end = bytes.indexOf(NEWLINE, at); end >= 0; end = bytes.indexOf(NEWLINE, at)) {
      const isMessage = bytes[at] === UPPER_M
      if (isMessage) count += 1
      else if (bytes.toString('latin1', at, end).startsWith('PING')) connection.socket.write('PONG\r\n')
      at = end + 1 + (isMessage ? numberBefore(bytes, end - 1) + 2 : 0)
    }
    skipped = Math.max(0, at - bytes.length)
    partialLine = Buffer.from(bytes.subarray(at))
    counted(count)
  }
}

function numberBefore(bytes: Buffer, end: number): number {
  let number = 0
  for (let at = end - 1, unit = 1; bytes[at] !== SPACE; at -= 1, unit *= 10)
    number += (bytes.readUInt8(at) - ZERO) * unit
  return number
}
