import { once } from 'node:events'
import { connect, createServer } from 'node:http2'
import { expect, onTestFinished, test } from 'vitest'
import { readChunks } from './read-chunks.ts'

async function openStream() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const session = connect(`http://127.0.0.1:${server.address().port}`)
  onTestFinished(() => {
    session.destroy()
    server.close()
  })
  const sender = session.request({ ':method': 'POST' }).on('error', () => {})
  const [receiver] = await once(server, 'stream')
  return { sender, receiver: receiver.on('error', () => {}) }
}

test('input far beyond the flow control window arrives whole, without passing through Readable', async () => {
  const { sender, receiver } = await openStream()
  const chunks = []
  readChunks(receiver, (chunk) => chunks.push(chunk))
  let dataEvents = 0
  receiver.on('data', () => (dataEvents += 1))

  const sent = Buffer.alloc(4_000_000, 'abcdefg')
  sender.end(sent)
  await once(receiver, 'end')
  expect(Buffer.concat(chunks).equals(sent)).toBe(true)
  expect(dataEvents).toBe(0)
})

test('a chunk does not overtake the input that arrived before the call', async () => {
  const { sender, receiver } = await openStream()
  sender.write('first ')
  await expect.poll(() => receiver.readableLength).toBeGreaterThan(0)

  const chunks = []
  readChunks(receiver, (chunk) => chunks.push(chunk))
  receiver.push(Buffer.from('second '))
  sender.end('third')
  await once(receiver, 'end')
  expect(Buffer.concat(chunks).toString()).toBe('first second third')
})
