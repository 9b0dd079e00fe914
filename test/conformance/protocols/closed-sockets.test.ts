// A client that does not read while the broker closes its connection: its next write, and what it can still read.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { startBroker } from '@warren/server'
import { Authority } from '@warren/testkit/certificates'
import { freePort, threadSettings, until } from '@warren/testkit/nodes'
import amqp from 'amqplib'
import rhea from 'rhea'
import { expect, onTestFinished, test } from 'vitest'

const HOST = '127.0.0.1'
const ignore = (): void => undefined

const LOG_INS = {
  'AMQP 0-9-1': async (port: number, heartbeat = 0) =>
    (await amqp.connect(`amqp://${HOST}:${port}?heartbeat=${heartbeat}`)).on('error', ignore),
  'AMQP 1.0': (port: number) => {
    const options = { host: HOST, port, username: 'guest', password: 'guest', reconnect: false }
    return once(rhea.create_container().connect(options).on('disconnected', ignore), 'connection_open')
  },
}

async function start() {
  const authority = new Authority()
  authority.issue('server')
  const tlsPort = await freePort()
  const broker = await startBroker({
    settings: {
      ...threadSettings(),
      'listeners.ssl.default': `${HOST}:${tlsPort}`,
      'ssl_options.certfile': authority.file('server'),
      'ssl_options.keyfile': authority.file('server-key'),
    },
  })
  onTestFinished(async () => {
    await broker.stop()
    authority.remove()
  })
  const options = { host: HOST, allowHalfOpen: true }
  const dials = {
    TCP: () => connect({ ...options, port: broker.port }),
    TLS: () => connectTls({ ...options, port: tlsPort, ca: readFileSync(authority.file('ca')) }),
  }
  return { broker, dials }
}

/** Client libraries always answer, so one logs in through a relay, whose socket to the broker then stays silent. */
async function silentClient(dial: () => Socket, logIn: (port: number) => Promise<unknown>): Promise<Socket> {
  const socket = dial().on('error', ignore)
  const relay = createServer().listen(0, HOST)
  await once(relay, 'listening')
  const loggedIn = logIn((relay.address() as AddressInfo).port)
  const [inner] = await once(relay, 'connection')
  inner.on('error', ignore).pipe(socket).pipe(inner)
  await loggedIn

  inner.unpipe(socket)
  socket.unpipe(inner).pause()
  inner.destroy()
  relay.close()
  onTestFinished(() => void socket.destroy())
  return socket
}

/** An empty frame of AMQP 1.0. The broker reads none of these writes. */
function writeFails(socket: Socket): Promise<boolean> {
  return new Promise((done) => socket.write(Buffer.from([0, 0, 0, 8, 2, 0, 0, 0]), (error) => done(Boolean(error))))
}

test('after a shutdown the first write fails, and a client that reads has the reason', async () => {
  const { broker, dials } = await start()
  const clients = []
  for (const [protocol, logIn] of Object.entries(LOG_INS)) {
    for (const [transport, dial] of Object.entries(dials)) {
      const [writer, reader] = [await silentClient(dial, logIn), await silentClient(dial, logIn)]
      const chunks: Buffer[] = []
      reader.on('data', (chunk) => chunks.push(chunk)).resume()
      clients.push({ name: `${protocol} over ${transport}`, writer, reader, chunks })
    }
  }

  await broker.stop()
  for (const { name, writer, reader, chunks } of clients) {
    await until(`${name} is closed`, () => reader.destroyed || reader.readableEnded)
    expect(Buffer.concat(chunks).toString('latin1'), name).toMatch(/forced.*shutdown/i)
    expect(await writeFails(writer), name).toBe(true)
  }
})

test.each(['TCP', 'TLS'] as const)('after missed heartbeats the first write over %s fails', async (transport) => {
  const { dials } = await start()
  const client = await silentClient(dials[transport], (port) => LOG_INS['AMQP 0-9-1'](port, 2))

  // The socket allows a half-open connection, so its write would succeed after an ordinary close.
  client.resume()
  await until('the client is closed', () => client.destroyed || client.readableEnded)
  expect(await writeFails(client)).toBe(true)
})
