import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:tls'
import { Authority } from '@warren/testkit/certificates'
import { expect, onTestFinished, test } from 'vitest'
import { readInto } from './shared-read-buffer.ts'

test('a TLS socket decrypts all input into the buffer, in order, and stops reading while it is paused', async () => {
  const authority = new Authority()
  onTestFinished(() => authority.remove())
  authority.issue('server')
  const [ca, cert, key] = ['ca', 'server', 'server-key'].map((name) => readFileSync(authority.file(name)))

  const buffer = Buffer.alloc(65_536)
  const chunks = []
  const bytesPerPause = [0]
  const server = createServer({ cert, key }, (socket) => {
    readInto(socket, buffer, (bytes) => {
      chunks.push(Buffer.from(buffer.subarray(0, bytes)))
      bytesPerPause[0] += bytes
      if (socket.isPaused()) return
      socket.pause()
      setImmediate(() => {
        bytesPerPause.unshift(0)
        socket.resume()
      })
    })
    socket.resume()
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')

  const sent = randomBytes(2_000_000)
  const client = connect({ host: '127.0.0.1', port: server.address().port, ca })
  await once(client.resume().end(sent), 'close')

  expect(Buffer.concat(chunks).equals(sent)).toBe(true)
  expect(Math.max(...bytesPerPause), 'one read, and a record that it completes').toBeLessThanOrEqual(98_304)
})
