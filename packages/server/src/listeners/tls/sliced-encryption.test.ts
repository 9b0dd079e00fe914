import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:tls'
import { Authority } from '@warren/testkit/certificates'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { encryptInSlices, SLICE_BYTES } from './sliced-encryption.ts'

/** More than the socket buffers of both ends hold. */
const BODY_BYTES = 32 * 1024 * 1024

const authority = new Authority()
authority.issue('server')
afterAll(() => authority.remove())

/** The client reads nothing until the test does. */
async function start() {
  const pem = (name: string): Buffer => readFileSync(authority.file(name))
  const server = createServer({ cert: pem('server'), key: pem('server-key') }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect({ host: '127.0.0.1', port: server.address().port, ca: pem('ca') })
  const [socket] = await once(server, 'secureConnection')
  for (const end of [client, socket]) end.on('error', () => undefined)
  onTestFinished(() => {
    client.destroy()
    socket.destroy()
    server.close()
  })
  encryptInSlices(socket)
  return { client, socket }
}

test('a large write is encrypted a slice at a time, and a buffer may change once its write has called back', async () => {
  const { client, socket } = await start()
  const parts = [BODY_BYTES, 7, SLICE_BYTES - 7, 0, SLICE_BYTES + 1, SLICE_BYTES - 1, 0].map((bytes) =>
    randomBytes(bytes),
  )
  const expected = Buffer.concat(parts)
  for (const part of parts) socket.write(part, () => part.fill(0))
  socket.end()
  expect(socket._handle.bytesWritten).toBe(SLICE_BYTES)
  expect(Buffer.concat(await client.toArray()).equals(expected)).toBe(true)
})

test.each(['client', 'socket'])('every write calls back when the %s closes between two slices', async (name) => {
  const ends = await start()
  const done = vi.fn()
  for (const bytes of [BODY_BYTES, 1]) ends.socket.write(Buffer.alloc(bytes), done)
  await once(ends.client, 'readable')
  expect(done).not.toHaveBeenCalled()
  ends[name].destroy()
  await vi.waitFor(() => expect(done).toHaveBeenCalledTimes(2), { timeout: 10_000 })
})
