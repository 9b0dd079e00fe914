import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { connect as connectTls, createServer as createTlsServer } from 'node:tls'
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import { descriptorOf } from '@warren/platform/client-sockets'
import { Authority } from '@warren/testkit/certificates'
import { describe, expect, onTestFinished, test } from 'vitest'
import { SLICE_BYTES } from '../tls/sliced-encryption.ts'
import {
  CAN_TRANSFER_SOCKETS,
  copiesDuringWrite,
  isTransferable,
  transferSocket,
  wasTransferred,
} from './socket-internals.ts'

async function openPair() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect(server.address().port, '127.0.0.1')
  const [socket] = await once(server, 'connection')
  onTestFinished(() => {
    for (const each of [client, socket]) each.destroy()
    server.close()
  })
  return { client, socket }
}

describe.skipIf(process.platform === 'win32')('a TCP socket', () => {
  test('has a descriptor that reaches its client', async () => {
    const { client, socket } = await openPair()
    writeSync(descriptorOf(socket), 'direct')
    expect(String(await once(client, 'data'))).toBe('direct')
  })

  test('can be transferred after it has been used, with the input that the system holds', async () => {
    expect(CAN_TRANSFER_SOCKETS).toBe(true)
    const { client, socket } = await openPair()
    client.write('first')
    await once(socket, 'data')
    await new Promise((resolve) => socket.write('one ', resolve))
    const { port1, port2 } = new MessageChannel()
    onTestFinished(() => port1.close())
    const closed = once(socket, 'close')

    writeSync(descriptorOf(client), 'second')
    expect(isTransferable(socket)).toBe(true)
    expect(transferSocket(port1, { socket })).toBeUndefined()
    await closed
    const moved = receiveMessageOnPort(port2).message.socket

    expect(wasTransferred(socket)).toBe(true)
    expect(wasTransferred(moved)).toBe(false)
    expect(String(await once(moved, 'data'))).toBe('second')
    expect(isTransferable(moved), 'it can move again').toBe(true)
    moved.end('two')
    expect(String(await buffer(client))).toBe('one two')
  })

  test('stays usable, and can move later, if Node.js refuses the transfer', async () => {
    const { client, socket } = await openPair()
    client.write('first')
    await once(socket, 'data')
    const { port1, port2 } = new MessageChannel()
    onTestFinished(() => port1.close())

    expect(transferSocket(port1, { socket, uncloneable: () => {} })).toMatch(/^Node.js refused .*could not be cloned/)

    expect(receiveMessageOnPort(port2)).toBeUndefined()
    expect(socket.bytesRead).toBe(5)
    client.write('second')
    expect(String(await once(socket, 'data'))).toBe('second')
    expect(transferSocket(port1, { socket })).toBeUndefined()
    receiveMessageOnPort(port2).message.socket.destroy()
    await once(client.resume(), 'end')
  })

  test('is not transferable with unsent output', async () => {
    const { socket } = await openPair()
    socket.write(Buffer.alloc(64 * 1024 * 1024))
    expect(isTransferable(socket)).toBe(false)
    expect(copiesDuringWrite(socket, SLICE_BYTES)).toBe(false)
  })
})

test('an idle TLS socket has encrypted its bytes when `write` returns, also if the system cannot take them yet', async () => {
  const authority = new Authority()
  onTestFinished(() => authority.remove())
  authority.issue('server')
  const [ca, cert, key] = ['ca', 'server', 'server-key'].map((name) => readFileSync(authority.file(name)))
  const server = createTlsServer({ cert, key }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const client = connectTls({ host: '127.0.0.1', port: server.address().port, ca })
  const [socket] = await once(server, 'secureConnection')
  const sent = randomBytes(16 * 1024 * 1024)
  const shared = Buffer.from(new SharedArrayBuffer(sent.length)).fill(sent)

  expect(copiesDuringWrite(socket, SLICE_BYTES)).toBe(true)
  expect(copiesDuringWrite(socket, SLICE_BYTES + 1), 'the node would encrypt a second slice later').toBe(false)
  socket.write(shared)
  shared.fill(0)
  expect(copiesDuringWrite(socket, SLICE_BYTES), 'a further write would wait in the stream').toBe(false)
  socket.end()

  expect((await buffer(client)).equals(sent)).toBe(true)
})
