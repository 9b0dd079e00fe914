/** Large messages on a real WebSocket. These tests fail if `ws` changes the fields in which it keeps them. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { WebSocketStream } from './web-socket-stream.ts'

const MIB = 1024 * 1024

const until = (condition) => vi.waitUntil(condition, { timeout: 20_000, interval: 1 })

async function open() {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  await once(server, 'listening')
  const client = new WebSocket(`ws://127.0.0.1:${server.address().port}`)
  onTestFinished(() => {
    client.terminate()
    server.close()
  })
  const [[webSocket, { socket }]] = await Promise.all([once(server, 'connection'), once(client, 'open')])
  const stream = new WebSocketStream(webSocket, socket, { idleMs: 0 })
  const messages = []
  const closed = vi.fn()
  stream.loggedIn()
  stream.listen((chunk) => chunk.length > 0 && messages.push(Buffer.from(chunk)), closed)
  return { client, stream, socket, messages, closed, receiver: webSocket._receiver }
}

test.each([16_384, 131_072, 700_001, 4 * MIB])('large messages in frames of %i bytes arrive intact', async (bytes) => {
  const { client, messages } = await open()
  const sent = [4 * MIB, 10, 300_000, 3 * MIB + 1].map((size) => randomBytes(size))
  for (const message of sent) {
    for (let at = 0; at < message.length; at += bytes) {
      client.send(message.subarray(at, at + bytes), { fin: at + bytes >= message.length })
      client.ping('between the frames')
    }
  }
  await until(() => messages.length === sent.length)
  expect(messages.map((message, i) => message.equals(sent[i]))).toEqual([true, true, true, true])
})

test('the reads of a large frame, and the frames of a large message, are kept in few buffers', async () => {
  const { client, stream, receiver } = await open()
  for (let i = 0; i < 256; i += 1) client.send(Buffer.alloc(16_384), { fin: false })
  // The header of a masked continuation frame of 8 MiB, and half of its payload.
  client._socket.write(Buffer.concat([Buffer.from('00ff000000000080000001020304', 'hex'), Buffer.alloc(4 * MIB)]))
  await until(() => receiver._bufferedBytes === 4 * MIB)

  expect(stream.pendingInputBytes).toBeGreaterThanOrEqual(8 * MIB)
  for (const parts of [receiver._fragments, receiver._buffers])
    expect(parts.filter(({ length }) => length >= 256 * 1024).length).toBeGreaterThanOrEqual(4)
})

test("the rest of a large message is discarded after the node's close, and the client still gets that close", async () => {
  const { client, stream, messages, closed, receiver } = await open()
  client.pause()
  client.send(Buffer.alloc(MIB), { fin: false })
  await until(() => stream.pendingInputBytes >= MIB)

  stream.end()
  await new Promise((resolve) => client.send(Buffer.alloc(16 * MIB), resolve))
  client.resume()

  expect((await once(client, 'close'))[0]).toBe(1000)
  await until(() => closed.mock.calls.length > 0)
  expect(messages).toEqual([])
  expect([...receiver._fragments, ...receiver._buffers]).toEqual([])
})
