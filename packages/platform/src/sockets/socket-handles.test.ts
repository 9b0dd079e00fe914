import { once } from 'node:events'
import { connect, createServer } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { acceptedBytesOf } from './socket-handles.ts'

test('a TLS client makes progress while it reads one large write', async () => {
  const [psk, ciphers] = [Buffer.alloc(16, 1), 'PSK+HIGH']
  const server = createServer({ ciphers, pskCallback: () => psk }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const options = { ciphers, pskCallback: () => ({ psk, identity: 'test' }), checkServerIdentity: () => undefined }
  const client = connect(server.address().port, '127.0.0.1', options)
  const [socket] = await once(server, 'secureConnection')

  socket.end(Buffer.alloc(32 * 1024 ** 2))
  let readBytes = 0
  for await (const chunk of client) {
    readBytes += chunk.length
    if (readBytes < 1024 ** 2) continue
    const acceptedBytes = acceptedBytesOf(socket)
    socket.destroy()
    expect(acceptedBytes).toBeGreaterThanOrEqual(readBytes)
    break
  }
  expect.assertions(1)
})
