import { expect, test } from 'vitest'
import { SocketTransport } from './socket-transport.ts'

const MIB = 1024 * 1024

test('a socket gets a large message a few MiB at a time, and later output and the end follow it', async () => {
  const events: string[] = []
  const unsent: (() => void)[] = []
  const socket = {
    write: (buffer, done) => {
      events.push(String(buffer))
      unsent.push(done)
    },
    end: () => events.push('end'),
  }
  const transport = new SocketTransport(socket, { isShut: false }, {}, () => {})
  const done: number[] = []
  for (let i = 0; i < 6; i += 1)
    transport.writeAll([Buffer.from(`${i}a`), Buffer.from(`${i}b`)], MIB, () => done.push(i))
  transport.write(Buffer.from('small'), () => done.push(6))
  transport.end()
  expect(events.splice(0).join()).toBe('0a,0b,1a,1b,2a,2b,3a,3b')
  for (const sent of unsent.splice(0)) sent()
  await new Promise((resolve) => setImmediate(resolve))
  expect(events.join()).toBe('4a,4b,5a,5b,small,end')
  for (const sent of unsent.splice(0)) sent()
  expect(done).toEqual([0, 1, 2, 3, 4, 5, 6])
})
