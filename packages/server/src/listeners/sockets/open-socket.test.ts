import { Duplex } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { OpenSocket } from './open-socket.ts'

test('the cause of a send timeout is reported before the socket is destroyed, when its remaining input is processed', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const calls = []
  const socket = new Duplex({ read() {}, write() {}, destroy: () => calls.push('destroyed') })
  Object.assign(socket, { bytesWritten: 1 }).write('x')
  const events = { closing: (cause) => calls.push(cause) }
  new OpenSocket(socket).read(events, { directBytes: 0 }, { readBuffer: Buffer.alloc(0), sendTimeoutMs: 400 })

  vi.advanceTimersByTime(500)

  expect(calls).toEqual(['stalledReader', 'destroyed'])
})
